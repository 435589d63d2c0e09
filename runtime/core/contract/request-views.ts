import {
  anyValue,
  array,
  boolean,
  digest,
  type Infer,
  integer,
  mapOf,
  narrow,
  nullable,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'
import { writeWarnings } from './write-warnings.ts'
import { evidenceSchema } from './promotion-views.ts'

/** The base version of a key edit. */
export const startVersion = {
  ...integer,
  description: 'the base version for the change, if groups run different versions',
}

/** Sealing options of a key edit. */
export const sealing = {
  seal: {
    ...array(text()),
    description: 'new or existing keys to seal. They remain sealed in later changes',
  },
  unseal: { ...array(text()), description: 'sealed keys in `set` to store as plaintext' },
}

/** Central resolves this option when it receives an edit, so a stored request never has it. */
export const sealNew = {
  ...array(text()),
  description: 'keys in `set` to seal if they are new, unless kube-sync delivers the ConfigSet',
}

const state = oneOf('draft', 'pending-review', 'approved', 'published', 'rejected', 'withdrawn', 'stale')
const successor = text('the `request/ID` or `job/ID` of the later apply that withdrew it')

export const requestProgressSchema = object({ id: text(), state }, { reason: text(), job: text(), successor })
/** The state of a change request, without its content. */
export interface RequestProgress extends Infer<typeof requestProgressSchema> {}

export const requestSchema = object(
  {
    id: text(),
    title: text(),
    state,
    author: text('`key/ID`'),
    /** All users who wrote part of it. None of them may approve it. */
    authors: array(text()),
    changes: array(
      object(
        { path: text(), set: mapOf(anyValue), remove: array(text()) },
        { from: startVersion, ...sealing },
      ),
    ),
    /** Null if it cannot be compiled. `problems` has the reasons. */
    plan: object({ digest: nullable(digest) }),
    approvals: array(object({ by: text(), at: time, digest })),
    needed: integer,
    /** The versions that it is based on. */
    base: mapOf(integer),
    problems: array(object({ message: text() }, { pointer: text() })),
    createdAt: time,
    changedAt: time,
  },
  {
    affects: array(
      text(
        "a Namespace that must approve the request, because it affects the Namespace's resources or groups",
      ),
    ),
    review: { ...digest, description: 'identifies what a reviewer sees. Send it with an approval' },
    documents: text('the manifests. List responses omit manifests over 1 MiB'),
    keepEdits: { ...boolean, description: 'whether the manifests keep edits' },
    skipRejected: { ...boolean, description: 'whether the manifests leave rejected values out' },
    redeliver: text('the job whose undone or stopped values the manifests deliver again'),
    allowJump: array(text('a key that may become empty, stop parsing, or jump in size')),
    force: { ...boolean, description: 'whether a selector may remove nodes on which processes run' },
    evidence: {
      ...evidenceSchema,
      description: 'for a promotion, where its values ran. Editing the request removes it',
    },
    decisions: {
      ...array(
        object(
          { outcome: oneOf('approved', 'rejected', 'withdrawn', 'published'), by: text(), at: time },
          { reason: text() },
        ),
      ),
      description: 'the last 20 decisions, oldest first, including those before an edit',
    },
    reason: text(),
    job: text(),
    successor,
    message: text('the message of the apply that created it. Such a request omits `documents`'),
    undoneBy: text('the job that undid the publication'),
    /** Returned only to the author. */
    warnings: writeWarnings,
    unless: {
      ...narrow<StepBlockers>(mapOf(text())),
      description: 'the actions that the caller may not perform, each with the reason',
    },
  },
)
/** A change request. */
export interface RequestView extends Infer<typeof requestSchema> {}

/** The steps of a change request that a caller may not perform, each with the reason. */
export type StepBlockers = Readonly<
  Partial<Record<'submit' | 'approve' | 'reject' | 'withdraw' | 'publish', string>>
>

export const whoSchema = object(
  {
    name: text(),
    kind: text(),
    teams: array(text()),
    roles: array(object({ path: text(), role: text() })),
    elsewhere: text("the caller's role at paths outside any Namespace, or none"),
  },
  {
    unless: text('why the caller may not change the resource in `about`'),
    strictAccess: {
      ...boolean,
      description: 'true unless the caller is exempt from strict access, in an upgraded cluster',
    },
    warning: text("a warning about the caller's permissions"),
  },
)
/** The caller's identity and permissions. */
export interface WhoView extends Infer<typeof whoSchema> {}
