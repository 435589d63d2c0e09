import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EngineName } from '../../actors/domain/engine-plan.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

/** Every module creates and prints this password during the apply. */
export const PASSWORD = 'correct-horse-battery'

/** Records the effect and the PIDs for tests that kill it. It then waits or fails, depending on flag files. */
export const MAKE = `echo made >>$W/effects; echo $PPID >$W/engine; echo $$ >$W/child; echo "password is ${PASSWORD}"
while [ -e $W/hold ]; do sleep 0.05; done
if [ -e $W/fail ]; then echo "no room in eu-1" >&2; exit 1; fi`

const DATABASE = `apiVersion: test.example/v1
kind: Database
spec: { size: { $with: size }, note: { $with: note } }
`

/**
 * The same database for each engine. `note` can change in place, but `size` forces a replacement. Its environment is a
 * folder, in which the file `tampered` simulates drift. For a cluster, see `kubernetes/operator.test.kit.ts`.
 */
export const MODULES = {
  terraform: {
    'db/main.tf': `terraform {
  backend "http" {}
}
variable "world" {}
variable "size" { default = "small" }
variable "note" { default = "" }
resource "terraform_data" "db" {
  input            = { world = var.world, note = var.note, tampered = fileexists("\${var.world}/tampered") }
  triggers_replace = var.size
  provisioner "local-exec" {
    command     = ". ./make.sh"
    environment = { W = var.world }
  }
  provisioner "local-exec" {
    when    = destroy
    command = "echo destroyed >>\${self.input.world}/effects"
  }
}
output "host" { value = "\${var.size}.db.example" }
output "password" {
  value     = terraform_data.db.id == "" ? "" : trimspace(file("password"))
  sensitive = true
}
`,
    'db/make.sh': MAKE,
    'db/password': PASSWORD,
  },
  script: {
    'db/plan': `#!/bin/sh
[ -e "$KONOR_STATE" ] || { echo add db; exit; }
read -r size note <"$KONOR_STATE"
if [ "$size" != "\${KONOR_WITH_SIZE:-small}" ]; then echo replace db size cannot be changed in place
elif [ "$note" != "$KONOR_WITH_NOTE" ] || [ -e "$KONOR_WITH_WORLD/tampered" ]; then echo change db; fi
`,
    'db/apply': `#!/bin/sh
W=$KONOR_WITH_WORLD want=\${KONOR_WITH_SIZE:-small}
[ ! -e "$KONOR_STATE" ] || read -r size note <"$KONOR_STATE"
rm -f $W/tampered
if [ "$size" != $want ]; then
[ -z "$size" ] || echo destroyed >>$W/effects
echo "> making db"
${MAKE.replace('$PPID', () => '$$')}
fi
echo "$want $KONOR_WITH_NOTE" >"$KONOR_STATE"
`,
    'db/destroy': '#!/bin/sh\necho destroyed >>"$KONOR_WITH_WORLD/effects"\nrm "$KONOR_STATE"\n',
    'db/outputs': `#!/bin/sh
echo '{ "host": "'\${KONOR_WITH_SIZE:-small}'.db.example", "password": { "value": "${PASSWORD}", "sensitive": true } }'
`,
  },
  helm: {
    'db/Chart.yaml': '{ apiVersion: v2, name: db, version: 1.0.0 }',
    'db/values.yaml': '{ size: small, note: "" }',
    'db/templates/db.yaml': `apiVersion: test.example/v1
kind: Database
metadata: { name: {{ .Release.Name }} }
spec: { size: {{ .Values.size | toJson }}, note: {{ .Values.note | toJson }} }
`,
  },
  kubernetes: { 'db/db.yaml': DATABASE },
  crossplane: { 'db/db.yaml': DATABASE },
} satisfies Partial<Record<EngineName, TestModule['files']>>

/** The test database for an engine that defines it in its own folder. Its files are under `db/`. */
export interface TestModule {
  readonly engine: EngineName
  readonly files: Readonly<Record<string, string>>
}

/** A module, or the name of one in `MODULES`. */
export type ModuleOrName = TestModule | keyof typeof MODULES

export function moduleOf(given: ModuleOrName): TestModule {
  return typeof given === 'string' ? { engine: given, files: MODULES[given] } : given
}

/** The environment that the modules above act on. */
export function worldOf(t: TeardownContext) {
  const folder = tempDir(t)
  const read = (name: string): string =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : ''
  return {
    folder,
    effects: (): readonly string[] => read('effects').split('\n').filter(Boolean),
    set: (name: 'hold' | 'fail' | 'tampered'): void => writeFileSync(join(folder, name), ''),
    unset: (name: 'hold' | 'fail' | 'tampered'): void => rmSync(join(folder, name)),
    /** Waits until the effect has started, and returns the PIDs of the engine and its child. */
    async inEffect(): Promise<{ readonly engine: number; readonly child: number }> {
      await pollUntil('the effect is under way', () => read('child').endsWith('\n'), { timeoutMs: 120_000 })
      const pids = { engine: Number(read('engine')), child: Number(read('child')) }
      rmSync(join(folder, 'child'))
      return pids
    },
  }
}
