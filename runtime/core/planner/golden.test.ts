import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import { type DeclaredPolicy, resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import { compilePlan, planRetry } from './compile-plan.ts'
import { digestsNeeded, digestsOfGroup } from './declared.ts'
import type { Head, ObservedGroup } from './observed.ts'
import type { Compiled } from './planning.ts'
import { renderPlan } from './render-plan.test.kit.ts'

/**
 * Golden traces. Each file is a script, with the planner's output below each `----`. The commands are:
 *
 *     declare PATH {json} | remove PATH                           add to the job
 *     define GROUP policy=P sets=A,B | policy NAME USES {json}    add to the job
 *     compile | retry GROUP                                       print the plan
 *     commit | fail                                               commit or roll back the last plan
 *
 * To accept new output, run `KONOR_ACCEPT=1 npx ava build/runtime/core/planner/golden.test.js` and review the diff.
 */
const FOLDER = join('runtime', 'core', 'planner', 'golden')
const ORIGIN = { file: 'golden', line: 1 }

for (const file of readdirSync(FOLDER).sort()) {
  test(`golden trace ${file}`, t => {
    const path = join(FOLDER, file)
    const expected = readFileSync(path, 'utf8')
    const found = replay(expected)
    if (process.env['KONOR_ACCEPT'] === '1') writeFileSync(path, found)
    t.is(found, process.env['KONOR_ACCEPT'] === '1' ? found : expected)
  })
}

/** Runs the commands of each block and replaces its output. Comments and commands are preserved. */
function replay(text: string): string {
  const world = new World()
  const blocks = text.split('\n\n').filter(block => block.trim() !== '')
  const replayed = blocks.map(block => {
    const [script = ''] = block.split('\n----')
    const commands = script.split('\n').filter(line => line !== '' && !line.startsWith('#'))
    if (commands.length === 0) return script.trimEnd()
    const answers = commands.map(line => world.run(line)).filter(answer => answer !== '')
    return `${script.trimEnd()}\n----\n${answers.length === 0 ? 'ok' : answers.join('\n')}`
  })
  return `${replayed.join('\n\n')}\n`
}

class World {
  readonly #entries = new Map<Digest, Entries>()
  #heads: Record<string, Head> = {}
  #groups: Record<string, ObservedGroup> = {}
  readonly #policies: Record<string, ResolvedPolicy> = { ...builtIn('strong'), ...builtIn('eventual') }
  #documents: ManifestDocument[] = []
  #removed: string[] = []
  #last: Compiled | undefined

  run(line: string): string {
    const [command = '', subject = '', ...rest] = line.split(' ')
    const argument = rest.join(' ')
    try {
      return this.#verb(command, subject, argument)
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      this.#documents = []
      this.#removed = []
      return `${thrown.code}: ${thrown.message}`
    }
  }

  #verb(command: string, subject: string, argument: string): string {
    const observed = { heads: this.#heads, groups: this.#groups, policies: this.#policies }
    switch (command) {
      case 'declare':
        return this.#add({
          kind: 'ConfigSet',
          path: subject,
          entries: json(argument),
          labels: {},
          origin: ORIGIN,
        })
      case 'define': {
        const [policy = '', sets = ''] = argument.split(' ').map(part => part.slice(part.indexOf('=') + 1))
        return this.#add({
          kind: 'Group',
          name: subject,
          policy,
          sets: sets.split(','),
          labels: {},
          origin: ORIGIN,
        })
      }
      case 'policy': {
        const [uses = '', ...parameters] = argument.split(' ')
        const document = { name: subject, uses, with: json(parameters.join(' ')), labels: {}, origin: ORIGIN }
        return this.#add({ kind: 'Policy', ...document })
      }
      case 'remove':
        this.#removed.push(subject)
        return ''
      case 'compile': {
        const desired = { documents: this.#documents, removed: this.#removed, touched: [], relayered: [] }
        return this.#show(compilePlan(desired, observed, this.#only(digestsNeeded(desired, observed))))
      }
      case 'retry':
        return this.#show(planRetry(subject, observed, this.#only(digestsOfGroup(subject, observed))))
      case 'commit':
      case 'fail':
        return this.#settle(command === 'commit')
      default:
        throw new Error(`no such command: ${command}`)
    }
  }

  #add(document: ManifestDocument): string {
    this.#documents.push(document)
    return ''
  }

  #show(compiled: Compiled): string {
    this.#last = compiled
    return renderPlan(compiled)
  }

  /** Supplies only the digests that the planner declared as needed. */
  #only(digests: readonly Digest[]): (digest: Digest) => Entries | undefined {
    return digest => (digests.includes(digest) ? this.#entries.get(digest) : undefined)
  }

  #settle(committed: boolean): string {
    const plan = this.#last?.plan
    for (const { path, version, digest } of plan?.heads ?? []) {
      this.#heads[path] = digest === null ? { version, tombstone: true } : { version, digest }
    }
    for (const document of this.#documents) this.#declare(document)
    for (const { group, generation, sets, pins } of plan?.groups ?? []) {
      const before = this.#groups[group]
      if (before === undefined) throw new Error(`no group ${group}`)
      const { revision, digest } = generation
      const taken = { ...before, lastRevision: revision, committed: { revision, digest, sets, pins } }
      // A rollback is a revision too, with the committed vector.
      this.#groups[group] = committed ? taken : { ...before, lastRevision: revision + 1 }
    }
    this.#documents = []
    this.#removed = []
    this.#last = undefined
    return ''
  }

  #declare(document: ManifestDocument): void {
    switch (document.kind) {
      case 'ConfigSet':
        this.#entries.set(digestOf(document.entries), document.entries)
        return
      case 'Policy':
        Object.assign(this.#policies, resolved(document))
        return
      case 'Group': {
        const before = this.#groups[document.name]
        const none = { committed: null, lastRevision: 0 }
        this.#groups[document.name] = { ...none, ...before, sets: document.sets, policy: document.policy }
      }
    }
  }
}

function json(text: string): Readonly<Record<string, CborValue>> {
  return JSON.parse(text) as Record<string, CborValue>
}

function builtIn(name: string): Record<string, ResolvedPolicy> {
  return resolved({ name, uses: name, with: {} })
}

function resolved(declared: DeclaredPolicy): Record<string, ResolvedPolicy> {
  const policy = resolvePolicy(declared)
  return policy === undefined ? {} : { [declared.name]: policy }
}
