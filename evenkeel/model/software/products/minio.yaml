title: MinIO
names: [minio]
elections:
  - name: minio  # there is no leader, but writes need a majority
    timeout_factors:
      - {default: 0}
    sharded: true
    example: {timeout_s: 0}
examples:
  matches: ['quay.io/minio/minio']
  does_not_match: ['minio/mc', minio-operator]
