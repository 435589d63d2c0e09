/** One seeded fault: a small mistake that a review in a hurry would pass. Nothing of it ships. */
export interface Canary {
  readonly name: string
  /** What comes of it. */
  readonly harm: string
  /** The number of the promise that it breaks, in the table of `docs/architecture.md`. */
  readonly promise: number
  /** A module, without its ending. */
  readonly file: string
  /** Stands exactly once in the compiled module. */
  readonly before: string
  readonly after: string
  /** The test file that must notice, without its ending. */
  readonly noticedBy: string
  /** The title of the one test that does, where the others take long. */
  readonly title?: string
}

export const CANARIES: readonly Canary[] = [
  // kernel
  {
    name: 'a fault keeps its changes',
    harm: 'an input that faults halfway leaves what it had done by then, and harms others',
    promise: 7,
    file: 'runtime/kernel/fold',
    before: 'const draft = new Draft(below)',
    after: 'const draft = below',
    noticedBy: 'runtime/kernel/fold',
  },
  {
    name: 'an effect never leaves the outbox',
    harm: 'it is performed again and again',
    promise: 7,
    file: 'runtime/kernel/fold',
    before: "{ do: 'effect-done', key },",
    after: '',
    noticedBy: 'runtime/kernel/fold',
  },
  {
    name: 'a deadline that was moved fires early',
    harm: 'what was given more time is given up',
    promise: 1,
    file: 'runtime/kernel/fold',
    before: 'if (deadline === undefined || deadline.dueMs > at.timeMs)',
    after: 'if (deadline === undefined)',
    noticedBy: 'runtime/kernel/deadlines',
  },
  {
    name: 'the audit believes that all went well',
    harm: 'what was refused is answered as done when it is asked again',
    promise: 11,
    file: 'runtime/kernel/fold',
    before: "const outcome = reply.ok ? { outcome: 'accepted' }",
    after: "const outcome = true ? { outcome: 'accepted' }",
    noticedBy: 'runtime/kernel/fold',
  },
  {
    name: 'an actor looks at the clock',
    harm: 'a restart comes to another state than the one before it left',
    promise: 6,
    file: 'actors/job/chart',
    before: 'createdAtMs: at.wallMs,',
    after: 'createdAtMs: Math.floor(performance.now() * 1_000),',
    noticedBy: 'runtime/engine/replay',
  },
  // journal
  {
    name: 'the epoch before may write',
    harm: 'the leader that was deposed last still appends',
    promise: 8,
    file: 'runtime/journal/check-append',
    before: 'if (draft.epoch < epoch)',
    after: 'if (draft.epoch < epoch - 1)',
    noticedBy: 'runtime/journal/memory-journal',
  },
  {
    name: 'a record is not held against its hash',
    harm: 'a flipped bit is served as what was written',
    promise: 11,
    file: 'runtime/journal/record-hash',
    before: 'if (recordHash(record) !== record.hash)',
    after: 'if (record.hash.length !== end.hash.length)',
    noticedBy: 'runtime/journal/record-hash',
  },
  // scheduler
  {
    name: 'the answer is before the append',
    harm: 'an admin is told of a job that is nowhere after a crash',
    promise: 1,
    file: 'runtime/engine/create-leader',
    before: 'await journal.append(request)',
    after: 'void journal.append(request).catch(() => undefined)',
    noticedBy: 'runtime/engine/append-settled',
  },
  {
    name: 'a held lock is given away',
    harm: 'two jobs that conflict run at once',
    promise: 9,
    file: 'actors/lock/chart',
    before: "ACQUIRE: { actions: 'enqueue' },",
    after: "ACQUIRE: { actions: ['hold', 'grant'] },",
    noticedBy: 'runtime/engine/engine',
    title: 'jobs on one group wait for each other and a rollback does not',
  },
  {
    name: 'both of two racing writes pass',
    harm: 'one admin overwrites what another has just changed',
    promise: 3,
    file: 'runtime/engine/prepare-apply',
    before: 'if (ifMatch === undefined)',
    after: 'if (ifMatch !== null)',
    noticedBy: 'runtime/engine/early-refusals',
  },
  // step runner
  {
    name: 'a new leader does not look first',
    harm: 'what the one before had done is done twice',
    promise: 7,
    file: 'runtime/engine/step-runner',
    before: 'this.#takeUp(true)',
    after: 'this.#takeUp(false)',
    noticedBy: 'runtime/engine/step-runner',
  },
  {
    name: 'unknown is taken for absent',
    harm: 'what may have happened is done again',
    promise: 7,
    file: 'runtime/engine/step-runner',
    before: "if (observed === 'unknown')",
    after: 'if (false)',
    noticedBy: 'runtime/engine/step-runner',
  },
  // rollout
  {
    name: 'what is staged is run',
    harm: '`strong` is not two-phase any more',
    promise: 2,
    file: 'runtime/central/link-host/desire-of',
    before: 'activate: rollout.activate && !rollout.paused',
    after: 'activate: rollout.stage && !rollout.paused',
    noticedBy: 'runtime/central/link-host/desire-of',
  },
  {
    name: 'another revision is counted',
    harm: 'a candidate commits on what nodes said of the one before',
    promise: 3,
    file: 'actors/vocabulary/counts',
    before: 'progress === null || progress.revision !== wanted.revision',
    after: 'progress === null',
    noticedBy: 'actors/vocabulary/counts',
  },
  // policies
  {
    name: 'half is a majority',
    harm: 'two of four nodes commit',
    promise: 3,
    file: 'policies/vocabulary/guards',
    before: 'Math.floor(total / 2) + 1',
    after: 'Math.ceil(total / 2)',
    noticedBy: 'policies/vocabulary/guards.laws',
  },
  {
    name: 'the dead have applied',
    harm: 'nodes that died of a value count for it',
    promise: 3,
    file: 'actors/vocabulary/counts',
    before: 'return counts.applied - counts.appliedOffline',
    after: 'return counts.applied',
    noticedBy: 'policies/vocabulary/guards.laws',
  },
  // agent store
  {
    name: 'a word is given before it is durable',
    harm: 'after a power cut a node is older than what it told central',
    promise: 4,
    file: 'agent/store/agent-store',
    before: 'await this.#file.write(',
    after: 'void this.#file.write(',
    noticedBy: 'agent/store/agent-store',
  },
  {
    name: 'the newest copy is written over',
    harm: 'a torn write takes the only state that an agent has',
    promise: 12,
    file: 'agent/store/sealed-files',
    before: 'SLOTS[counter % 2] ?? SLOTS[0]',
    after: 'SLOTS[0]',
    noticedBy: 'agent/store/agent-store',
  },
  {
    name: 'a bake ends by time',
    harm: 'a slow crash loop passes its wave and reaches every node',
    promise: 13,
    file: 'policies/vocabulary/guards',
    before: 'return (counts.baking ?? 0) === 0',
    after: 'return true',
    noticedBy: 'simulations/checkers/whole-bakes',
  },
  {
    name: 'a deposed central is obeyed',
    harm: 'a node follows who does not lead any more',
    promise: 8,
    file: 'agent/groups/group-host',
    before: 'if (against < 0)',
    after: 'if (against < -1)',
    noticedBy: 'agent/agent',
    title: 'a central of an older epoch commands nothing, also after a restart',
  },
  {
    name: 'a step back is not told',
    harm: 'a node runs older configuration, and nobody hears of it',
    promise: 4,
    file: 'agent/groups/reconcile',
    before: 'goal.revision > active.revision)',
    after: 'goal.revision !== active.revision)',
    noticedBy: 'agent/groups/group-core',
  },
  // socket
  {
    name: 'silence is consent',
    harm: 'processes that never answered have applied',
    promise: 3,
    file: 'agent/groups/round',
    before: "result: { ok: false, reason: bounded([...all.slice(0, NAMED_MAX), ...more].join('; ')) },",
    after: 'result: { ok: true },',
    noticedBy: 'agent/groups/group-core',
  },
  {
    name: 'a snapshot of two generations',
    harm: 'a process reads half of a change',
    promise: 2,
    file: 'agent/socket/served-states',
    before: 'this.#service.bundle(group, activation)',
    after: 'this.#service.bundle(group)',
    noticedBy: 'agent/socket/socket-server',
  },
  // link
  {
    name: 'a new link begins with silence',
    harm: 'what happened while it was down stays unknown',
    promise: 5,
    file: 'agent/central-link/reporter',
    before: 'for (const group of this.#options.groups())',
    after: 'for (const group of [])',
    noticedBy: 'agent/central-link/reporter',
  },
  {
    name: 'a bundle is believed by its size',
    harm: 'damaged configuration reaches the store',
    promise: 12,
    file: 'runtime/links/blob-transfer',
    before: "transfer.hash.digest('hex') === transfer.digest",
    after: 'transfer.receivedBytes === transfer.sizeBytes',
    noticedBy: 'runtime/links/blob-transfer',
  },
  // gossip
  {
    name: 'an objection does not outrank',
    harm: 'who lives cannot say so, and is buried',
    promise: 10,
    file: 'runtime/gossip/core/own-record',
    before: 'self.incarnation = update.incarnation + 1',
    after: 'self.incarnation = update.incarnation',
    noticedBy: 'runtime/gossip/core/member',
  },
  {
    name: 'one accuser is enough',
    harm: 'one member with a bad network buries others for everybody',
    promise: 10,
    file: 'runtime/gossip/core/apply-update',
    before: 'const DECLARERS_WANTED = 2',
    after: 'const DECLARERS_WANTED = 1',
    noticedBy: 'runtime/gossip/core/member',
  },
  {
    name: 'gossip is believed, whatever the link says',
    harm: 'a node that speaks with central is declared dead',
    promise: 10,
    file: 'runtime/central/membership/judge-liveness',
    before: 'if (speaksSince(link, gossip.doubtedAtMs))',
    after: 'if (false)',
    noticedBy: 'runtime/central/membership/judge-liveness',
  },
  // centrals
  {
    name: 'a deposed leader does not look',
    harm: 'two centrals command the same agents',
    promise: 8,
    file: 'runtime/engine/lease',
    before: '(!isOwn && epoch > heldEpoch())',
    after: 'false',
    noticedBy: 'runtime/engine/lease',
  },
  {
    name: 'beats are not heard',
    harm: 'a quiet cluster changes its leader again and again',
    promise: 8,
    file: 'runtime/engine/follower',
    before: 'if (isOver || epoch < this.position.epoch)',
    after: 'if (isOver || epoch <= this.position.epoch)',
    noticedBy: 'runtime/engine/follower',
  },
]
