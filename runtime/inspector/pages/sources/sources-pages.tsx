import { useState } from 'preact/hooks'
import type { SourceState, SourceStatus, SourceView, SyncView } from '../../../core/contract/source-views.ts'
import { useAll } from '../../app/list.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { Action, LiveOnly } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { type Column, LongTable, Table, ListTable } from '../../parts/table.tsx'
import { Age, Time } from '../../parts/time.tsx'
import { addressHref, commitText, namesText, offerHref, plural } from '../../parts/format-text.ts'

const TONES = {
  unknown: 'quiet',
  synced: 'good',
  target: 'quiet',
  partial: 'warn',
  unreadable: 'bad',
} as const satisfies Record<SourceState, string>

function sourceHref(name: string): string {
  return `/sources/${encodeURIComponent(name)}`
}

function State({ of: { state } }: { readonly of: SourceStatus }) {
  return <Status is={state} tone={TONES[state]} />
}

function Commit({ is }: { readonly is: string | undefined }) {
  return is === undefined ? <span class="quiet">none</span> : <code title={is}>{commitText(is)}</code>
}

function summarizeProblems({ failure, problems, kept }: SourceStatus): string {
  const files = new Set(problems.map(({ file }) => file)).size
  const parts = [files > 0 && plural(files, 'invalid file'), kept.length > 0 && `${kept.length} not pruned`]
  return failure ?? parts.filter(Boolean).join(', ')
}

const columns: readonly Column<SourceView>[] = [
  { title: 'Source', cell: ({ name }) => <a href={sourceHref(name)}>{name}</a> },
  { title: 'State', cell: ({ status }) => <State of={status} /> },
  { title: 'Commit', cell: ({ status }) => <Commit is={status.commit} /> },
  { title: 'Last poll', cell: ({ status }) => <Age at={status.polledAt} /> },
  { title: 'Documents', cell: ({ status }) => status.documents.length, isNumber: true },
  { title: 'Problem', cell: ({ status }) => <span class="reason">{summarizeProblems(status)}</span> },
]

export function SourcesPage() {
  return (
    <>
      <Heading title="Sources" />
      <LiveOnly what="Sources">
        <SourcesList />
      </LiveOnly>
    </>
  )
}

function SourcesList() {
  const sources = useAll<SourceView>('/sources')
  return (
    <ListTable
      of={sources}
      caption="Sources"
      empty="No sources yet. A Source syncs offers, rules, schemas, teams and policies from a Git repository or folder. Create one with konor apply -f FILE."
      keyOf={({ name }) => name}
      searchTextOf={({ name, status }) => `${name} ${status.state}`}
      columns={columns}
    />
  )
}

export function SourcePage({ name }: { readonly name: string }) {
  return (
    <>
      <Heading title={name} kind="source" />
      <LiveOnly what="Sources">
        <SourceDetails name={name} />
      </LiveOnly>
    </>
  )
}

function SourceDetails({ name }: { readonly name: string }) {
  const source = useResource<SourceView>(sourceHref(name))
  const [synced, setSynced] = useState<SyncView & { readonly atMs: number }>()
  const sync = async (): Promise<void> =>
    setSynced({
      ...(await send<SyncView>('POST', `${sourceHref(name)}/sync`, { body: {} })),
      atMs: Date.now(),
    })
  const data = synced !== undefined && synced.atMs > source.atMs ? synced.source : source.data
  return (
    <Loaded of={{ ...source, data }}>
      {({ url, branch, path, status }) => (
        <>
          <p>
            <State of={status} /> <code>{url}</code>
            {branch !== undefined && `, branch ${branch}`}
            {path !== undefined && `, folder ${path}`}
          </p>
          {status.state === 'target' && (
            <p>Runners commit deployment manifests to this repository. Central does not sync from it.</p>
          )}
          <p hidden={status.state === 'target'}>
            Commit: <Commit is={status.commit} />. Last poll: <Time at={status.polledAt} />. Last change:{' '}
            <Time at={status.changedAt} />.
          </p>
          {status.failure !== undefined && (
            <p class="note bad reason">The last poll failed, so no resources changed: {status.failure}</p>
          )}
          {status.state !== 'target' && (
            <div class="actions">
              <Action
                verb="sync"
                object={name}
                command={`konor source sync ${name}`}
                effect={
                  <p>
                    Central reads the source now and applies its manifests. Resources from an invalid file
                    stay unchanged.
                  </p>
                }
                act={sync}
              />
              <span role="status">{synced !== undefined && syncText(synced)}</span>
            </div>
          )}
          <Findings of={status} />
        </>
      )}
    </Loaded>
  )
}

function syncText({ changes }: SyncView): string {
  const summary = namesText(changes.map(({ address, change }) => `${change} ${address}`))
  return `The sync ${summary || 'changed nothing'}.`
}

function Findings({ of: { problems, kept, documents } }: { readonly of: SourceStatus }) {
  return (
    <>
      {problems.length > 0 && (
        <Panel title="Invalid files">
          <ul class="plain">
            {problems.map(({ file, line, message }, at) => (
              <li key={at} class="note bad reason">
                <code>
                  {file}:{line}
                </code>{' '}
                {message}
              </li>
            ))}
          </ul>
        </Panel>
      )}
      {kept.length > 0 && (
        <Panel title="Removed from the source, but not pruned">
          <Table
            caption="Removed from the source, but not pruned"
            empty=""
            rows={kept}
            keyOf={({ address }) => address}
            columns={[
              { title: 'Document', cell: ({ address }) => <DocumentLink address={address} /> },
              { title: 'Reason', cell: ({ reason }) => reason },
            ]}
          />
        </Panel>
      )}
      <Panel title="Documents">
        <LongTable
          caption="Documents"
          empty="No documents have been synced from this source."
          rows={documents}
          keyOf={({ address }) => address}
          searchTextOf={({ address, file }) => `${address} ${file}`}
          isAll
          columns={[
            { title: 'Document', cell: ({ address }) => <DocumentLink address={address} /> },
            { title: 'File', cell: ({ file }) => <code>{file}</code> },
            { title: 'Commit', cell: ({ commit }) => <Commit is={commit} /> },
          ]}
        />
      </Panel>
    </>
  )
}

function DocumentLink({ address }: { readonly address: string }) {
  const [kind, name = ''] = address.split('/')
  return <a href={kind === 'offer' ? offerHref(name) : addressHref(address)}>{address}</a>
}
