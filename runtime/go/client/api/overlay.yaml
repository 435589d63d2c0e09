overlay: 1.0.0
info: { title: What Go needs on top of openapi.json, version: 1.0.0 }
actions:
  - description: Values stay as their JSON text, so that no digit and no order of keys is lost.
    target: $..[?(@.description == 'any JSON value')]
    update:
      x-go-type: json.RawMessage
      x-go-type-skip-optional-pointer: true
  - description: This client reads JSON, and the generator names no type for a union in YAML.
    target: $.paths.*.*.responses.*.content['application/yaml']
    remove: true
  - description: A body would add an argument to released methods. Callers name the wave with WithWave instead.
    target: $.paths['/api/v1/groups/{name}/rollout/promote'].post.requestBody
    remove: true
