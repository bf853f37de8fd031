# one-get.yml with an AWS signature.
auth:
  aws: { access_key: AKIDBENCHMARK, secret_key: not-a-real-key, region: eu-west-1, service: execute-api }
users:
  Visitor:
    wait_time: 0s
    tasks:
      get: GET /
