apiVersion: konorkestra/v1
kind: Offer
metadata: { name: cache }
spec:
  about: A Valkey cache with a generated password and no persistence.
  urgentOutputs: [host, password]
  form:
    properties:
      megabytes: { type: integer, minimum: 16, maximum: 4096, default: 64 }
      running: { type: boolean, default: true }
  engines:
    - helm: chart
      runners: runners
      timeout: 5m
      outputs:
        host: 'Service/{name}#/spec/clusterIP'
        password: 'Secret/{name}#password'
