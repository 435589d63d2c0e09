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
  - description: A dry run would turn JSON200 of these released methods from a Job into a union.
    target: $.paths['/api/v1/config/{path}/','/api/v1/admin/rollback']['patch','post'].parameters[?(@.name == 'dryRun')]
    remove: true
  - description: Without a dry run, they return only a Job.
    target: $.paths['/api/v1/config/{path}/','/api/v1/admin/rollback']['patch','post'].responses['200'].content['application/json'].schema.anyOf
    remove: true
  - description: This names the Job in place of the removed union.
    target: $.paths['/api/v1/config/{path}/','/api/v1/admin/rollback']['patch','post'].responses['200'].content['application/json'].schema
    update:
      $ref: '#/components/schemas/Job'
