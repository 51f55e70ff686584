# Not run: a cluster. For the pods beside this file: kubectl apply -f common.yaml -f POD.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: lictor
data:
  # A server on its own, whose catalog ends with the pod. To answer for a datacenter, replace the
  # first two lines by retry_join = ["SERVERS"].
  agent.hcl: |
    server = true
    bootstrap = true
    data_dir = "/var/lib/lictor"
    addresses { dns = "0.0.0.0" }
    telemetry { prometheus_retention_time = "60s" }
    dataplane { lcores = "auto" }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: dns-bridge
spec:
  config: |
    {"cniVersion": "0.4.0", "name": "dns-bridge", "type": "bridge", "bridge": "br-dns",
     "capabilities": {"ips": true}, "ipam": {"type": "static"}}
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: dns-sriov
  annotations:
    # A pool of the SR-IOV device plugin whose VFs are bound to vfio-pci.
    k8s.v1.cni.cncf.io/resourceName: intel.com/dns_vf
spec:
  config: |
    {"cniVersion": "0.4.0", "name": "dns-sriov", "type": "sriov", "capabilities": {"mac": true}}
