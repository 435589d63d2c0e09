import process from 'node:process'
import { fileURLToPath } from 'node:url'
import type { TestModule } from '../modules.test.kit.ts'

const PROVIDER = fileURLToPath(new URL('./provider.test.kit.js', import.meta.url))

export const PROJECT = `name: db
runtime: yaml
plugins:
  providers: [{ name: world, path: ./provider }]
config:
  world: { type: string }
  size: { type: string, default: small }
  note: { type: string, default: none }
resources:
  db:
    type: world:index:Database
    properties: { world: "\${world}", size: "\${size}", note: "\${note}" }
outputs:
  host: \${size}.db.example
  password: \${db.password}
`

export const PULUMI_MODULE: TestModule = {
  engine: 'pulumi',
  files: {
    'db/Pulumi.yaml': PROJECT,
    'db/provider/pulumi-resource-world': `#!/bin/sh\nexec '${process.execPath}' '${PROVIDER}' "$@"\n`,
  },
}
