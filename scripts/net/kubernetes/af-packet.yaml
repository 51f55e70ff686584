# Not run: kubelet, Multus, the image, seccomp, the probe and the limits. `scripts/net/multus` runs the rest.
# A DPDK port on a second interface, whose TCP stays with the kernel. NET_RAW opens the port, and
# NET_ADMIN keeps the kernel from answering as well.
apiVersion: v1
kind: Pod
metadata:
  name: lictor-af-packet
  annotations:
    k8s.v1.cni.cncf.io/networks: '[{"name": "dns-bridge", "interface": "net1", "ips": ["10.99.0.2/24"]}]'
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
            eal = ["--no-pci", "-m", "128"]
            ports = [{ device = "net_af_packet0,iface=net1", addresses = ["10.99.0.2/24"] }]
          }
      env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      readinessProbe:
        httpGet: {path: /v1/status/leader, port: 8500}
      resources:
        limits: {cpu: "2", memory: 512Mi, hugepages-2Mi: 128Mi}
      securityContext:
        # Kubernetes gives added capabilities to no other user.
        runAsUser: 0
        runAsGroup: 0
        capabilities: {drop: [ALL], add: [NET_ADMIN, NET_RAW]}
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
