package: api
output: api.gen.go
generate:
  models: true
  client: true
compatibility:
  # Otherwise a new route could rename the constants of an old one.
  always-prefix-enum-values: true
output-options:
  skip-prune: true
  name-normalizer: ToCamelCaseWithInitialisms
  prefer-skip-optional-pointer-on-container-types: true
  skip-response-body-getters: true
  skip-client-response-content-type: true
  overlay: { path: overlay.yaml, strict: true }
  type-mapping:
    integer: { default: { type: int64 } }
    number: { default: { type: float64 } }
