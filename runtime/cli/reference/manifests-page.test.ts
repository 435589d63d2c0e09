import { readFileSync } from 'node:fs'
import test from 'ava'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { REFERENCE_FOLDER } from './render-reference.ts'
import { KINDS } from '../../kinds.ts'

const PAGE = readFileSync(new URL('manifests.md', REFERENCE_FOLDER), 'utf8')

function sectionOf(kind: string): string {
  return PAGE.split(/^## /m).find(section => section.startsWith(`${kind}\n`)) ?? ''
}

for (const { kind, spec } of KINDS) {
  test(`the manifest reference has a valid example of ${kind}`, t => {
    const [, text = ''] = /^```yaml\n(.*?)^```/ms.exec(sectionOf(kind)) ?? []
    t.regex(
      text,
      new RegExp(`^kind: ${kind}$`, 'm'),
      `Add a section on ${kind} to docs/reference/manifests.md.`,
    )
    t.is(parseManifests([{ file: 'manifests.md', text }], KINDS).length, 1)
  })

  test(`the manifest reference lists exactly the spec fields of ${kind}`, t => {
    const [table = ''] = /^\| field \|.*\n(?:\|.*\n)+/m.exec(sectionOf(kind)) ?? []
    const documented = [...table.matchAll(/^\| `(\w+)` \|/gm)].map(([, field = '']) => field)
    const fields = Object.keys(spec['properties'] as object)
    t.deepEqual(documented.sort(), fields.sort())
  })
}
