import { useState } from 'preact/hooks'
import type { GroupView, NewToken, NodeView, TokenView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { useUnsavedInput } from '../../data/unsaved-input.ts'
import { Action } from '../../parts/action.tsx'
import {
  SECRET_PLACEHOLDER,
  Field,
  Form,
  SecretText,
  useOneTimeSecret,
  splitList,
} from '../../parts/form.tsx'
import { Loaded, FocusedHeading } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { plural, nodeHref } from '../../parts/format-text.ts'
import { isName } from '../../../../actors/domain/names.ts'
import { quoted } from '../config/change-commands.ts'

interface CreatedToken extends NewToken {
  /** Omitted if groups select the node by its labels. */
  readonly group?: string
  readonly machine: Machine
}

/** A placeholder for the group. It is not a valid name. */
const BY_LABELS = '*'

const LIFETIMES = [
  ['1h', '1 hour'],
  ['24h', '1 day'],
  ['7d', '7 days'],
] as const

interface Machine {
  /** Empty to use the host name. */
  readonly name: string
  /** Each in the form `zone=eu-1`. */
  readonly labels: readonly string[]
}

/** Creates a join command with a token, and shows the nodes that join with it. */
export function AddMachine() {
  const groups = useAll<GroupView>('/groups')
  return (
    <Loaded of={groups}>
      {({ items }) =>
        items.length === 0 ? (
          <p>
            A node joins a group, and no groups exist yet. <a href="/begin/group">Create a group</a> first.
          </p>
        ) : (
          <JoinForm groups={items.map(({ name }) => name)} />
        )
      }
    </Loaded>
  )
}

function JoinForm({ groups }: { readonly groups: readonly string[] }) {
  const route = useRoute()
  const wanted = [...groups, BY_LABELS].find(name => name === route.query.get('group'))
  // With several groups there is no default, because the group determines which values a node gets.
  const group = wanted ?? (groups.length === 1 ? groups[0] : undefined) ?? ''
  const [typed, setTyped] = useState({ name: '', labels: '', namespace: '', uses: '1', expires: '1h' })
  const field = (name: keyof typeof typed) => ({
    value: typed[name],
    set: (value: string) => setTyped({ ...typed, [name]: value }),
  })
  const [made, setMade] = useOneTimeSecret<CreatedToken>()
  useUnsavedInput(made !== undefined)
  const uses = Number(typed.uses)
  const machine = { name: typed.name.trim(), labels: splitList(typed.labels) }
  const isByLabels = group === BY_LABELS
  const unnamed = isByLabels && machine.labels.length === 0 ? 'enter at least one label' : undefined
  const make = async (): Promise<void> => {
    const grant = isByLabels ? labelBindingOf(machine, typed.namespace.trim()) : { group }
    const token = await send<CreatedToken>('POST', '/tokens', {
      body: { ...grant, uses, expires: typed.expires },
    })
    // The command need not repeat labels that the token binds.
    setMade(isByLabels ? { ...token, machine: { ...machine, labels: [] } } : { ...token, group, machine })
  }
  return (
    <div class="making">
      <Form
        label={made === undefined ? 'Create join command' : 'Create another join command'}
        isDone={made !== undefined}
        denied={usePermissionBlocker(`group/${group}`)}
        missingInput={group === '' ? 'choose a group' : (unnamed ?? joinProblem(machine, uses))}
        act={make}
      >
        <GroupField group={group} groups={groups} />
        <div class="form-row">
          <Field label="Name" hint="Defaults to the hostname." {...field('name')} />
          <Field
            label="Labels"
            hint={isByLabels ? 'Example: role=web' : 'Optional. Example: zone=eu-1'}
            {...field('labels')}
          />
        </div>
        {isByLabels && (
          <Field
            label="Namespace"
            hint="The Namespace that owns the node. Leave empty for a cluster-wide node."
            {...field('namespace')}
          />
        )}
        <div class="form-row">
          <Field label="Uses" hint="How many nodes can join with this token." {...field('uses')} />
          <Field
            label="Expires after"
            hint="Expiry does not affect nodes that have joined."
            choices={LIFETIMES}
            {...field('expires')}
          />
        </div>
      </Form>
      {made !== undefined && <JoinCommand key={made.id} made={made} />}
    </div>
  )
}

function GroupField({ group, groups }: { readonly group: string; readonly groups: readonly string[] }) {
  const route = useRoute()
  return (
    <Field
      label="Group"
      value={group}
      set={name => navigate(withQuery(route, { group: name }), { replace: true })}
      choices={[
        ...(group === '' ? [['', 'choose a group'] as const] : []),
        ...groups,
        [BY_LABELS, 'all groups that select the node’s labels'],
      ]}
    />
  )
}

function JoinCommand({ made: { id, token, address, group, machine } }: { readonly made: CreatedToken }) {
  const tokens = useAll<TokenView>('/tokens')
  const known = tokens.data?.items.find(one => one.id === id)
  const isGood = known === undefined || known.state === 'active'
  return (
    <section class="review" aria-label="Join command">
      <FocusedHeading>
        {isGood
          ? 'Run this command on the node'
          : `This token is ${known.state === 'exhausted' ? 'used up' : known.state}`}
      </FocusedHeading>
      {isGood && (
        <>
          <SecretText
            name="the command"
            text={joinCommand(token, machine)}
            redacted={joinCommand(SECRET_PLACEHOLDER, machine)}
          />
          <p class="quiet">
            Install <code>konor</code> on the node first. The agent runs in the foreground. You cannot view
            the token again after you leave this page.
          </p>
          {address !== undefined && isLoopback(address) && (
            <p class="note warn">
              Central advertises <code>{address}</code>, so this command works only on central’s own host. To
              add other nodes, restart central with <code>--link</code> and <code>--gossip</code> on an
              address that they can reach. Then create a new command.
            </p>
          )}
        </>
      )}
      <div role="status">
        <ul class="plain">
          {known?.nodes?.map(name => (
            <Joined key={name} name={name} group={group} />
          ))}
        </ul>
        {known?.state === 'active' && (
          <p>
            <Status is="waiting" tone="busy" /> for{' '}
            {plural(known.uses - known.used, known.used > 0 ? 'more node' : 'node')} to join{' '}
            {group ?? 'by labels'}.
          </p>
        )}
      </div>
      {known?.state === 'active' && <RevokeToken token={known} />}
      {known !== undefined && known.used > 0 && (
        <p>
          Next, start a process with this configuration on the node:{' '}
          <code>konor run --group {group ?? 'GROUP'} -- COMMAND</code>. For a web service, add{' '}
          <code>--port PORT</code>.
        </p>
      )}
    </section>
  )
}

function RevokeToken({ token: { id, expiresAt } }: { readonly token: TokenView }) {
  return (
    <div class="actions">
      <Action
        verb="revoke"
        object={`token ${id}`}
        label="Revoke"
        effect="No more nodes can join with this token. Nodes that have joined are not affected."
        command={`konor token revoke ${id}`}
        act={() => send('DELETE', `/tokens/${encodeURIComponent(id)}`)}
      />
      <span>
        Expires at <Time at={expiresAt} />
      </span>
    </div>
  )
}

function Joined({ name, group }: { readonly name: string; readonly group: string | undefined }) {
  const path = nodeHref(name)
  const { data } = useResource<NodeView>(path)
  const active = data?.groups.find(one => one.group === group)?.active ?? null
  return (
    <li>
      <a href={path}>{name}</a> joined{active !== null && ` and received revision ${active}`}.{' '}
      {data !== undefined && <Status is={data.liveness === 'alive' ? data.lifecycle : data.liveness} />}
    </li>
  )
}

/**
 * Returns the command that starts an agent and joins. The token is in the environment, because every user of a machine
 * can read flags.
 */
function joinCommand(token: string, { name, labels }: Machine): string {
  const named = name === '' ? [] : ['--name', quoted(name)]
  const labelled = labels.flatMap(label => ['--label', quoted(label)])
  return [`KONOR_TOKEN=${token}`, 'konor agent', ...named, ...labelled].join(' ')
}

/** Returns the request fields for a token that binds a node's labels. */
function labelBindingOf({ labels }: Machine, namespace: string) {
  const pairs = labels.map(label => [label.slice(0, label.indexOf('=')), label.slice(label.indexOf('=') + 1)])
  return {
    labels: Object.fromEntries(pairs) as Record<string, string>,
    ...(namespace !== '' && { namespace }),
  }
}

/** Returns why the command would fail, so that the user finds out before running it on the node. */
function joinProblem({ name, labels }: Machine, uses: number): string | undefined {
  if (!Number.isSafeInteger(uses) || uses < 1) return 'the number of uses must be a positive integer'
  if (name !== '' && uses > 1) return 'nodes cannot share a name, so leave the name empty'
  if (name !== '' && !isName(name))
    return 'a name may contain only lowercase letters and digits, separated by “-”, “.” or “_”'
  const wrong = labels.find(label => !label.includes('=') || !isName(label.slice(0, label.indexOf('='))))
  return wrong === undefined ? undefined : `${wrong} is not a valid label. Use the form zone=eu-1`
}

/** Whether all of a token's addresses are reachable only from central's own machine. */
function isLoopback(addresses: string): boolean {
  return addresses.split(',').every(one => /^(?:127\.|localhost:|\[::1\]:)/.test(one))
}
