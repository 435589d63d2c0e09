// A shop with a Git pipeline, an engineer on call and a reviewer. Each uses its own key, with or without approvals.

import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { ApplyOptions, EntryChange, RequestContent } from '../../../core/contract/writes.ts'
import { isDone } from '../../../core/kernel/actor-record.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { GROUPS, Pipeline } from '../../../core/leader/pipeline.test.kit.ts'

const callerNamed = (name: string): Caller => ({ principal: `key/${name}`, scopes: ['admin'], message: name })

export const [CI, ON_CALL, LEAD] = [callerNamed('ci'), callerNamed('on-call'), callerNamed('lead')]

/** The flags of the Git guide. */
export const MERGE = { keepEdits: true, skipRejected: true, prune: { prefix: '/', isForced: false } }

export interface Repository {
  readonly sets: Readonly<Record<string, object | undefined>>
  /** The layers of the group `prod`. */
  readonly prod: { readonly sets: readonly string[]; readonly overrides?: readonly object[]; merge?: string }
}

/** `checkout` is on, unless a group also layers `/maintenance`. */
export const REPOSITORY: Repository = {
  sets: {
    '/base': { pool: 1, color: 'red', checkout: 'on' },
    ...Object.fromEntries(GROUPS.map(name => [`/${name}`, { name }])),
    '/maintenance': { checkout: 'off' },
    '/extra': { extra: 1 },
  },
  prod: { sets: ['/base', '/prod'] },
}

export const withKeys = (git: Repository, entries: object, path = '/base'): Repository => ({
  ...git,
  sets: { ...git.sets, [path]: { ...git.sets[path], ...entries } },
})

export const withLayers = (git: Repository, ...sets: string[]): Repository => ({ ...git, prod: { sets } })

export function filesOf({ sets, prod }: Partial<Repository>) {
  const spec = { ...prod, policy: 'eventual', after: { groups: ['staging'], soak: '30s' } }
  const lines = [
    ...Object.entries(sets ?? {}).flatMap(([path, entries]) =>
      entries ? `ConfigSet ${path} ${JSON.stringify({ entries })}` : [],
    ),
    ...(prod ? [`Group prod ${JSON.stringify(spec)}`] : []),
  ]
  return [{ file: 'shop.yaml', text: manifests(...lines) }]
}

/** An accepted write. */
export interface Written {
  readonly id: string
  readonly warnings?: readonly string[] | undefined
}

export class Incident extends Pipeline {
  git = REPOSITORY
  hasApprovals = false

  static async open(hasApprovals = false): Promise<Incident> {
    const shop = new Incident((await Pipeline.start()).core)
    const govern = (approvals: number) => {
      const spec = `{ approvals: ${approvals}, roles: { admin: [everyone] } }`
      const paths = [...Object.keys(REPOSITORY.sets), '/new']
      return shop.core.apply(manifests(...paths.map(path => `Namespace ${path} ${spec}`)), {}, ROOT)
    }
    for (const name of ['ci', 'on-call', 'lead']) await shop.writes.createApiKey({ name, teams: [] }, ROOT)
    await govern(0)
    // A job keeps the soak time that it shortens.
    await shop.apply({ prod: REPOSITORY.prod }, {}, CI)
    await shop.merge(REPOSITORY)
    await shop.settle()
    if (hasApprovals) await govern(1)
    shop.hasApprovals = hasApprovals
    return shop
  }

  /** Runs the pipeline for a commit. A request is published at once. */
  async merge(git: Repository, options: ApplyOptions = MERGE, caller = CI): Promise<Written> {
    const { urgent = false, ...regular } = options
    const made = await this.writes.applyOrRequest(filesOf(git), this.hasApprovals ? regular : options, caller)
    this.git = git
    await this.core.quiet()
    return 'job' in made ? made.job : this.publish(made.request, urgent, caller)
  }

  /** Applies files from a laptop. */
  apply(files: Partial<Repository>, options: ApplyOptions, caller = ON_CALL): Promise<Written> {
    const [sources, { urgent, ...regular }] = [filesOf(files), options]
    return this.#write({ changes: [], sources, ...regular }, urgent, caller, () =>
      this.writes.apply(sources, options, caller),
    )
  }

  edit(given: Partial<EntryChange>, caller = ON_CALL): Promise<Written> {
    const { urgent, ...change } = { path: '/base', set: {}, remove: [], ...given }
    return this.#write({ changes: [change], sources: [] }, urgent, caller, () =>
      this.writes.changeEntries({ ...change, ...given }, caller),
    )
  }

  async submit(content: RequestContent, caller: Caller): Promise<Written> {
    const draft = await this.writes.createRequest(content, caller)
    await this.writes.stepRequest(draft.id, 'submit', {}, caller)
    return draft
  }

  /** The publication begins when the `author`'s write did. */
  async publish(request: Written, urgent: boolean, { arrival }: Caller): Promise<Written> {
    if (this.hasApprovals) await this.writes.stepRequest(request.id, 'approve', {}, LEAD)
    const publisher = { ...LEAD, ...(arrival && { arrival }) }
    const { job = '', warnings = [] } = await this.writes.publishRequest(request.id, { urgent }, publisher)
    await this.core.quiet()
    return { id: job, warnings: [...(request.warnings ?? []), ...warnings] }
  }

  /** Lets every node apply every revision, until the soaks have ended. */
  async settle(): Promise<void> {
    for (let round = 0; round < 16; round++) {
      await this.core.quiet()
      await this.accept(...GROUPS, ...GROUPS)
      if (this.core.leader.view.list('job').every(isDone)) return
      // A soak counts its time in ten slices.
      for (let slice = 0; slice < 10; slice++) await this.wait(3_000)
    }
    throw new Error('a job does not end')
  }

  /** What production serves. */
  async checkout(): Promise<unknown> {
    return (await this.committed('prod'))['checkout']
  }

  async #write(
    content: RequestContent,
    urgent: boolean | undefined,
    caller: Caller,
    direct: () => Promise<Written>,
  ): Promise<Written> {
    const written = this.hasApprovals
      ? await this.publish(await this.submit(content, caller), urgent === true, caller)
      : await direct()
    await this.core.quiet()
    return written
  }
}
