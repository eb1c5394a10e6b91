taken: 2026-01-01T12:00:00+00:00

objects:
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: certificates}
  data:
    certificates: [{owner: kube-apiserver-master-1, what: serving on 6443, not_after: "2026-12-01T12:00:00+00:00"}]
    kubelets: {worker-1: {kubelet_certificate_manager_client_ttl_seconds: 10000000}}
    unseen: []
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: check}
  webhooks:
  - name: check.shop.example
    clientConfig:
      service: {namespace: shop, name: check}
      caBundle: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSFFNSUdEb0FNQ0FRSUNBUUV3QlFZREsyVndNQkl4RURBT0JnTlZCQU1NQjNkbFltaHZiMnN3SGhjTk1qUXcKTVRBeE1EQXdNREF3V2hjTk1qWXdNVEV3TURBd01EQXdXakFTTVJBd0RnWURWUVFEREFkM1pXSm9iMjlyTUNvdwpCUVlESzJWd0F5RUFJZGdKTWJ0NXpaLy9MWlNiVmtFUVdQWEFyYVVxdWZ0alBMbFhVWVhBMzVzd0JRWURLMlZ3CkEwRUFIUVhLS3RiSkhHUW14aVNRWDJPdVlEQ3A5OHBqSkp2WVdJZktNczlnb0xGVHUwbk1ZNHpkYlYzL2tGU2kKK0N2QVFwb2R3UUtrOUd5L0pEcWhmNk5xQVE9PQotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCi0tLS0tQkVHSU4gQ0VSVElGSUNBVEUtLS0tLQpNSUhRTUlHRG9BTUNBUUlDQVFFd0JRWURLMlZ3TUJJeEVEQU9CZ05WQkFNTUIzZGxZbWh2YjJzd0hoY05NalF3Ck1UQXhNREF3TURBd1doY05NamN3TVRFd01EQXdNREF3V2pBU01SQXdEZ1lEVlFRRERBZDNaV0pvYjI5ck1Db3cKQlFZREsyVndBeUVBTXE1VExQL3ZoSHpRRFVkQi9WUWhINjUrekdMc01iWFV6K09DRVZEWTFma3dCUVlESzJWdwpBMEVBdElZcklwaVBTZTBWTDZFUE5MUm8vam9VYm1ycUZRTkxDY1JQVnNlWjVNVnFTYlBuUnlqaU4zTU5OVFRKCkgvT3BpSytjbzFlWCtUOGlmQk8yUUdxbkF3PT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]

cases:
  passes-bundle-with-a-newer-certificate: {}

  passes-31-days:
    change:
      Evidence certificates data.certificates[0].not_after: 2026-02-01T12:00:00+00:00
      ValidatingWebhookConfiguration check: null

  fails-29-days:
    change:
      Evidence certificates data.certificates[0].not_after: 2026-01-30T13:00:00+00:00
      ValidatingWebhookConfiguration check: null
    finds: certificate of kube-apiserver-master-1 29 days

  fails-expired:
    change:
      Evidence certificates data.certificates[0].not_after: 2025-12-30T13:00:00+00:00
      ValidatingWebhookConfiguration check: null
    finds: certificate of kube-apiserver-master-1 expired

  fails-kubelets-client:
    change:
      Evidence certificates data.kubelets.worker-1.kubelet_certificate_manager_client_ttl_seconds: 864000
      ValidatingWebhookConfiguration check: null
    finds: kubelet worker-1 expires

  fails-webhooks-bundle:
    change:
      ValidatingWebhookConfiguration check webhooks[0].clientConfig:
        service: {namespace: shop, name: check}
        caBundle: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSFFNSUdEb0FNQ0FRSUNBUUV3QlFZREsyVndNQkl4RURBT0JnTlZCQU1NQjNkbFltaHZiMnN3SGhjTk1qUXcKTVRBeE1EQXdNREF3V2hjTk1qWXdNVEV3TURBd01EQXdXakFTTVJBd0RnWURWUVFEREFkM1pXSm9iMjlyTUNvdwpCUVlESzJWd0F5RUFUaGo5K1Z5N0xoOStnSS91M3NTWGRHQ3FRS2t5angweC9sMy80ZlZJUlMwd0JRWURLMlZ3CkEwRUE1cnhldXFFS2tCR1NvdHpxOS81NThNc0lPMmJxdE5CbHlCb2tzc3MrTTZxQ0p6OGNSWEE2Y01NQlkzUFYKSk1YT21GV1gyZ2x1Tk1nM2pyY016eHJsQVE9PQotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==
    finds: ValidatingWebhookConfiguration check caBundle

  unknown-none-could-be-seen:
    change:
      Evidence certificates data: {certificates: [], unseen: ["kubelet of worker-1: forbidden"]}
      ValidatingWebhookConfiguration check: null

  unknown-refused:
    change:
      Evidence certificates data: {unreadable: refused}
      ValidatingWebhookConfiguration check: null
