# Not run: kubelet, Multus, the image, seccomp, the probe and the limits, the SR-IOV device and CNI plugins. `scripts/net/sriov-vf` runs the rest.
# A VF under vfio-pci. IPC_LOCK pins memory for DMA. NET_ADMIN and /dev/net/tun (the device plugin's
# "needVhostNet": true) are for the exception interface, which carries DNS over TCP.
apiVersion: v1
kind: Pod
metadata:
  name: lictor-sriov
  annotations:
    k8s.v1.cni.cncf.io/networks: '[{"name": "dns-sriov", "mac": "02:00:00:00:00:02"}]'
spec:
  automountServiceAccountToken: false
  containers:
    - name: lictor
      image: localhost/lictor:latest
      imagePullPolicy: IfNotPresent
      command: [/usr/bin/lictor, agent, -config-file=/etc/lictor/agent.hcl]
      args:
        - -bind=$(POD_IP)
        - -client=$(POD_IP)
        - |
          -hcl=dataplane {
            driver = "dpdk"
            max_idle_wake_us = 500
            eal = ["-a", "$(PCIDEVICE_INTEL_COM_DNS_VF)"]
            ports = [{
              device = "$(PCIDEVICE_INTEL_COM_DNS_VF)"
              addresses = ["10.99.0.2/24"]
              exception = "lictor0"
            }]
          }
      env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      readinessProbe:
        httpGet: {path: /v1/status/leader, port: 8500}
      resources:
        limits: {cpu: "2", memory: 512Mi, hugepages-2Mi: 128Mi, intel.com/dns_vf: "1"}
      securityContext:
        # Kubernetes gives added capabilities to no other user.
        runAsUser: 0
        runAsGroup: 0
        capabilities: {drop: [ALL], add: [IPC_LOCK, NET_ADMIN]}
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        seccompProfile: {type: RuntimeDefault}
      volumeMounts:
        - {name: config, mountPath: /etc/lictor}
        - {name: data, mountPath: /var/lib/lictor}
        - {name: hugepages, mountPath: /dev/hugepages}
        - {name: run, mountPath: /var/run/dpdk}
  volumes:
    - {name: config, configMap: {name: lictor}}
    - {name: data, emptyDir: {}}
    - {name: hugepages, emptyDir: {medium: HugePages}}
    - {name: run, emptyDir: {}}
