import { defineStatechart, type On } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'

/** How long a user is retained without a sign-in that changes their permissions: 90 days of journal time. */
const USER_RETENTION_MS = 90 * 24 * 60 * 60 * 1_000

export interface UserContext {
  /** The name in the audit log. The identity provider supplied it at the first sign-in. */
  readonly name: string
  /**
   * Digest of the provider's unique ID for the user. Unlike a name, it is never reassigned. Absent before fold version
   * 6, and if the token contains only a name.
   */
  readonly subject?: string
  /** The team claim rules that the newest token matched. Nothing else from a token is stored. */
  readonly fits: readonly string[]
  /** Issue time of that token. Claims in older tokens are stale. */
  readonly issuedAtMs: number
  /** Issue time of the oldest token that `fits` depends on, if the newest token had incomplete claims. */
  readonly restsOnMs?: number
  /** When the provider last supplied all claims that `fits` depends on. Applies while it withholds some of them. */
  readonly toldAtMs?: number
  /** The user's new name, in the `renamed` state. */
  readonly now?: string
  /** Number of lockouts. Browser sessions from before the last lockout stay invalid. */
  readonly locks?: number
  readonly lockedBy?: string
  readonly lockedAtMs?: number
}

/** `MET` reports that a user presented a token signed by the identity provider. */
interface SignedIn extends Pick<UserContext, 'subject' | 'fits' | 'issuedAtMs' | 'restsOnMs' | 'toldAtMs'> {
  readonly type: 'MET'
}

type UserEvent =
  | SignedIn
  | { readonly type: 'RENAMED'; readonly now: string }
  | { readonly type: 'LOCK'; readonly by: string }
  | { readonly type: 'ALLOW' }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly person: UserEvent
  }
  interface Inputs {
    readonly person: UserContext
  }
}

/**
 * An SSO user. Tokens are verified before they reach this actor. It stores the facts that permissions derive from,
 * also between sessions, because an approval counts only while its author may still approve.
 */
export const userStatechart = defineStatechart<UserContext>()({
  kind: 'person',
  name: 'person@1',
  initialContext: input => input,
  config: {
    initial: 'known',
    states: {
      known: {
        entry: 'announceKnown',
        on: {
          MET: { target: 'known', reenter: true, actions: 'recordSignIn' },
          RENAMED: { target: 'renamed', actions: 'setNewName' },
          LOCK: { target: 'locked', actions: 'recordLockout' },
        },
        // A user with a `subject` keeps the name. Only the permissions expire.
        after: { kept: [{ guard: 'hasSubject', actions: 'clearPermissions' }, { target: 'forgotten' }] },
      },
      renamed: { on: { MET: { target: 'known', actions: 'recordSignIn' } } },
      locked: {
        entry: 'announceLocked',
        on: { MET: { actions: 'recordSignIn' }, ALLOW: { target: 'known' } },
      },
      forgotten: { type: 'final' },
    },
  },
  delays: { kept: () => USER_RETENTION_MS },
  guards: { hasSubject: ({ subject }) => subject !== undefined },
  updates: {
    recordSignIn: (before, { subject, fits, issuedAtMs, ...since }: SignedIn) => {
      // An update can set a context field but cannot remove it.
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
    clearPermissions: () => ({ fits: [] }),
    setNewName: (_, { now }: On<UserEvent, 'RENAMED'>) => ({ now }),
    recordLockout: ({ locks = 0 }, { by, at }: On<UserEvent, 'LOCK'>) => ({
      locks: locks + 1,
      lockedBy: by,
      lockedAtMs: at.wallMs,
    }),
  },
  instructions: {
    announceKnown: ({ name }, { type }: { readonly type: string }) =>
      emit(type === 'ALLOW' ? 'person.allowed' : 'person.met', { person: name }),
    announceLocked: ({ name }) => emit('person.revoked', { person: name }),
  },
})
