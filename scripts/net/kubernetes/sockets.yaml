# Not run: kubelet, Multus, the image, seccomp, the probe and the limits. `scripts/net/multus sockets` runs the rest.
# Kernel sockets on a second network; meets the Pod Security Standard "restricted".
apiVersion: v1
kind: Pod
metadata:
  name: lictor-sockets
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
      env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      readinessProbe:
        httpGet: {path: /v1/status/leader, port: 8500}
      resources:
        limits: {cpu: "2", memory: 512Mi}
      securityContext:
        runAsNonRoot: true
        runAsUser: 8500
        runAsGroup: 8500
        capabilities: {drop: [ALL]}
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        seccompProfile: {type: RuntimeDefault}
      volumeMounts:
        - {name: config, mountPath: /etc/lictor}
        - {name: data, mountPath: /var/lib/lictor}
  volumes:
    - {name: config, configMap: {name: lictor}}
    - {name: data, emptyDir: {}}
