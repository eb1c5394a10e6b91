# etcd is saved every six hours. A disk of the node stands for the storage outside the cluster that a real one would use.
apiVersion: batch/v1
kind: CronJob
metadata: {name: etcd-backup, namespace: kube-system}
spec:
  schedule: "0 */6 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      activeDeadlineSeconds: 120
      template:
        spec:
          restartPolicy: OnFailure
          hostNetwork: true
          automountServiceAccountToken: false
          nodeSelector: {node-role.kubernetes.io/control-plane: ""}
          tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
          containers:
            - name: save
              image: $etcd
              command:
                - etcdctl
                - --endpoints=https://127.0.0.1:2379
                - --cacert=/etc/kubernetes/pki/etcd/ca.crt
                - --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt
                - --key=/etc/kubernetes/pki/etcd/healthcheck-client.key
                - snapshot
                - save
                - /backup/etcd.db
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 256Mi}
              volumeMounts:
                - {name: certificates, mountPath: /etc/kubernetes/pki/etcd, readOnly: true}
                - {name: backup, mountPath: /backup}
          volumes:
            - {name: certificates, hostPath: {path: /etc/kubernetes/pki/etcd, type: Directory}}
            - {name: backup, hostPath: {path: /var/lib/etcd-backup, type: DirectoryOrCreate}}
