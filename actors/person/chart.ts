import { defineChart } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit } from '../vocabulary/instruction.ts'

/** How long somebody is known who does not come back with other rights, in journal time: 90 days. */
const KNOWN_MS = 90 * 24 * 60 * 60 * 1_000

export interface PersonContext {
  /** As the audit has them: what the identity provider called them when they came first. */
  readonly name: string
  /**
   * A name may be given to somebody else later, this may not: a digest of what the provider has for this one person.
   * Left out in what records before fold version 6 made, and where a token says nothing but the name.
   */
  readonly subject?: string
  /** The claim rules of teams that their newest token fitted. Nothing else of a token is kept. */
  readonly fits: readonly string[]
  /** When that token was issued: what an older one says is out of date. */
  readonly issuedAtMs: number
  /** When the oldest token was issued that `fits` rests on, where the newest one did not say all of it. */
  readonly restsOnMs?: number
  /** When the provider last told all that `fits` rests on, while it keeps a part of it to itself. */
  readonly toldAtMs?: number
  /** While they are `renamed`: the name under which they go on. */
  readonly now?: string
  /** How often somebody locked them out. A browser that signed in before the last time stays signed out. */
  readonly locks?: number
  readonly lockedBy?: string
  readonly lockedAtMs?: number
}

/** `MET`: somebody came with a token that the identity provider signed. */
export interface PersonEvent extends Pick<
  PersonContext,
  'subject' | 'fits' | 'issuedAtMs' | 'restsOnMs' | 'toldAtMs'
> {
  readonly type: 'MET'
}

interface Lock {
  readonly by: string
  readonly at: { readonly wallMs: number }
}

/**
 * Somebody who signs in through the identity provider. Tokens are verified before they get here; what stands here is
 * what their rights follow from, also while they are away: an approval counts for as long as its author may give it.
 */
export const personChart = defineChart<PersonContext>({
  kind: 'person',
  name: 'person@1',
  sinceFold: SINCE.people,
  initialContext: input => input as unknown as PersonContext,
  config: {
    initial: 'known',
    states: {
      known: {
        entry: 'announce',
        on: {
          MET: { target: 'known', reenter: true, actions: 'note' },
          RENAMED: { target: 'renamed', actions: 'follow' },
          LOCK: { target: 'locked', actions: 'lock' },
        },
        // The name of somebody whom the provider can tell from others stays theirs; only what they may do is forgotten.
        after: { kept: [{ guard: 'isTold', actions: 'forgetRights' }, { target: 'forgotten' }] },
      },
      renamed: { on: { MET: { target: 'known', actions: 'note' } } },
      locked: {
        entry: 'announceLocked',
        on: { MET: { actions: 'note' }, ALLOW: { target: 'known' } },
      },
      forgotten: { type: 'final' },
    },
  },
  delays: { kept: () => KNOWN_MS },
  guards: { isTold: ({ subject }) => subject !== undefined },
  updates: {
    note: (before, { subject, fits, issuedAtMs, ...since }: PersonEvent) => {
      // An update can set a field of the context, and cannot remove it.
      const restsOnMs = since.restsOnMs ?? (before.restsOnMs === undefined ? undefined : issuedAtMs)
      const toldAtMs = since.toldAtMs ?? (before.toldAtMs === undefined ? undefined : issuedAtMs)
      return {
        fits,
        issuedAtMs,
        ...(subject === undefined ? {} : { subject }),
        ...(restsOnMs === undefined ? {} : { restsOnMs }),
        ...(toldAtMs === undefined ? {} : { toldAtMs }),
      }
    },
    forgetRights: () => ({ fits: [] }),
    follow: (_, { now }: { readonly now: string }) => ({ now }),
    lock: ({ locks = 0 }, { by, at }: Lock) => ({ locks: locks + 1, lockedBy: by, lockedAtMs: at.wallMs }),
  },
  instructions: {
    announce: ({ name }, { type }: { readonly type: string }) =>
      emit(type === 'ALLOW' ? 'person.allowed' : 'person.met', { person: name }),
    announceLocked: ({ name }) => emit('person.revoked', { person: name }),
  },
})
