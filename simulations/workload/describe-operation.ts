import type { AdminOperation, OperationKind, OperationOf } from './admin-operation.ts'

type Describer<Kind extends OperationKind> = (operation: OperationOf<Kind>) => string

const DESCRIBERS: { readonly [Kind in OperationKind]?: Describer<Kind> } = {
  change: ({ path, value, behave, sizeBytes }) =>
    `changes ${path} to value ${value}${behaviourClause(behave)}${sizeBytes > 1_000 ? `, ${sizeBytes} bytes` : ''}`,
  apply: ({ paths, value, allOrNothing }) =>
    `applies a file that sets ${paths.join(' and ')} to value ${value}` +
    (allOrNothing === undefined ? '' : `, all or nothing${behaviourClause(allOrNothing.behave)}`),
  'remove-key': ({ path }) => `removes a key from ${path}`,
  rollback: ({ group, back }) =>
    `rolls back ${group}${back === 0 ? '' : ` to the ${ordinal(back)} previous revision`}`,
  control: ({ group, action, look }) =>
    look === undefined
      ? `requests to ${action} the rollout of ${group}`
      : `finds a rollout to ${action}, starting with ${group}`,
  cancel: ({ mode, look }) => `${look === undefined ? '' : 'lists running jobs and '}cancels a job (${mode})`,
  freeze: ({ forMs }) => `freezes the cluster for ${Number((forMs / 1_000).toFixed(1))} s`,
  drain: ({ node }) => `drains ${node}`,
  'remove-node': ({ node }) => `removes ${node}`,
  'join-node': ({ node, groups }) => `adds ${node} to ${groups.join(' and ')}`,
  leave: ({ node }) => `stops the agent of ${node} for a while`,
  'revoke-token': () => 'revokes a token',
  'stop-process': ({ process }) => `stops ${process} for a while`,
  race: ({ key, admins }) => `${admins} admins race for the key ${key}`,
  twice: ({ path, value }) => `changes ${path} to value ${value}, and sends the request twice`,
  'late-token': ({ node, group }) => `adds ${node} to ${group} with an expired token`,
  'join-again': ({ node }) => `sets up another machine with the name ${node}`,
  rejoin: ({ node }) => `removes ${node} and reinstalls its machine`,
  'delete-path': ({ path }) => `deletes ${path}`,
  'delete-group': ({ group }) => `deletes ${group}, and declares it again`,
  bulk: ({ path, sizeBytes }) => `grows ${path} to ${sizeBytes} bytes`,
  contend: ({ changes, freezeForMs }) =>
    `and other admins concurrently set ${changes.map(({ paths, value }) => `${paths.join(' and ')} to value ${value}`).join(', ')}` +
    (freezeForMs > 0 ? ', and the cluster is frozen meanwhile' : ''),
  'old-write': ({ writers }) =>
    `and other admins (${writers} in total) write based on the same outdated state`,
  'set-keys': ({ id, path, keys, urgent }) =>
    `${urgent === true ? 'urgently ' : ''}sets ${keys.join(' and ')} in ${path} to "${id}"`,
  'undo-job': ({ of }) => `undoes the job of ${of}`,
  'undo-config': ({ path }) => `restores the previous version of ${path}`,
  outage: ({ group, how, forMs, duringSoakOf }) =>
    OUTAGE_PHRASES[how](group, `${Number((forMs / 1_000).toFixed(1))} s`) +
    (duringSoakOf === undefined ? '' : `, once ${duringSoakOf} waits for a soak`),
  'declare-group': ({ group }) => `creates the group ${group}`,
  'skip-wait': ({ group }) => `skips the wait of ${group}`,
  'get-job': ({ of }) => `reads the job of ${of}`,
  release: ({ path, key, field, value, how }) =>
    how === 'remove'
      ? `removes ${key} from ${path}`
      : `sets ${field === undefined ? key : `${key}.${field}`} in ${path} to "${value}" (${how})`,
  recover: ({ of, group, how }) =>
    `waits for the job of ${of}, and then runs ${how}${how === 'undo' ? '' : ` in ${group}`}`,
  'cancel-job': ({ of, mode }) => `cancels the job of ${of} (${mode})`,
  'rollback-soak': ({ group, duringSoakOf }) => `rolls back ${group}, once ${duringSoakOf} waits for a soak`,
  relayer: ({ group }) => `adds or removes a layer of ${group}`,
  relabel: ({ node }) => `gives ${node} other labels`,
  silence: ({ nodes, forMs }) => `powers off ${nodes.join(', ')} for ${Number((forMs / 1_000).toFixed(1))} s`,
  'retry-job': () => 'retries a job',
}

const OUTAGE_PHRASES = {
  stop: (group: string, time: string) => `stops the processes of ${group} for ${time}`,
  crash: (group: string) => `kills the processes of ${group} twice`,
}

/** Trace phrases for each process behaviour. */
const BEHAVIOUR_PHRASES: Readonly<Record<string, string>> = {
  reject: 'reject',
  'refuse-to-prepare': 'reject during staging',
  hang: 'never acknowledge',
  crash: 'crash on',
  'crash-loop': 'crash on whenever they read it',
  'crash-later': 'accept and then crash on repeatedly',
  'crash-slowly': 'accept and crash on later, under a supervisor with backoff',
  'fail-probe': 'accept and then fail their liveness probe on',
}

/** Describes an operation for the trace. */
export function describeOperation(operation: AdminOperation): string {
  const { id, atMs: _, retryMode: __, by: ___, kind, ...detail } = operation
  const describe = DESCRIBERS[kind] as ((operation: AdminOperation) => string) | undefined
  if (describe !== undefined) return `${id}: ${describe(operation)}`
  const fields = Object.entries(detail).map(
    ([name, value]) => `${name} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`,
  )
  return `${id}: ${[kind, ...fields].join(', ')}`
}

function behaviourClause(behave: string): string {
  const [how = '', who] = behave.split(':')
  const phrase = BEHAVIOUR_PHRASES[how]
  return phrase === undefined
    ? ''
    : `, which ${who === undefined ? 'processes' : `processes named ${who}`} ${phrase}`
}

function ordinal(count: number): string {
  return ['', 'first', 'second', 'third'][count] ?? `${count}th`
}
