import type { GroupView, HistoryView, RunningView } from '../../../core/contract/views.ts'
import { versionText } from '../../../lib/text/version-text.ts'
import { useList } from '../../app/list.ts'
import { navigate } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { PreviewedAction } from '../../parts/previewed-action.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { pathHref, plural, groupHref } from '../../parts/format-text.ts'
import type { SetPage } from './set-page.ts'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { Authors, RequestLink } from '../jobs/authors.tsx'
import { Overridden } from '../../parts/overridden.tsx'

const VERSIONS_MAX = 20
/** Versions shown for one key. Users mostly want the last change, and the page's values are below this list. */
const KEY_VERSIONS_MAX = 5

export function History({ path }: { readonly path: string }) {
  const history = useList<HistoryView>(`/history${path}?changes=true`, {}, VERSIONS_MAX)
  return (
    <Panel title="History" aside={<AuditLink path={path} />}>
      <Loaded of={history}>
        {({ items, next }) => (
          <>
            <Versions versions={items} restorable={path} />
            {next !== null && (
              <p class="quiet">
                These are the newest {items.length} versions.{' '}
                <a href={`/jobs?path=${encodeURIComponent(path)}`}>View older changes</a>
              </p>
            )}
          </>
        )}
      </Loaded>
    </Panel>
  )
}

interface KeyHistoryProps {
  readonly path: string
  readonly name: string
  /** Groups that run a version other than the newest. */
  readonly running: SetPage['running']
}

/** Shows who changed a key, when and why. */
export function KeyHistory({ path, name, running = [] }: KeyHistoryProps) {
  const history = useList<HistoryView>(
    `/history${path}?key=${encodeURIComponent(name)}`,
    {},
    KEY_VERSIONS_MAX,
  )
  return (
    <div class="key-history">
      <Panel title={`History of ${name}`} aside={<a href={pathHref(path)}>Close</a>}>
        {running
          .flatMap(({ groups, ...pin }) => groups.map(group => ({ ...pin, group })))
          .slice(0, KEY_VERSIONS_MAX)
          .map(one => (
            <OlderVersionNotice key={one.group} {...one} />
          ))}
        <Loaded of={history}>
          {({ items, next }) => (
            <>
              <Versions versions={items} isOfKey />
              {(items.length === 0 || next !== null) && (
                <p class="quiet">
                  {next === null
                    ? 'No retained version changed this key.'
                    : 'This key also has older changes.'}{' '}
                  <AuditLink path={path} />
                </p>
              )}
            </>
          )}
        </Loaded>
      </Panel>
    </div>
  )
}

/** A group's undo creates no version, so it does not appear in the list of versions. */
function OlderVersionNotice({
  group,
  version,
  plus,
}: Omit<RunningView, 'groups'> & { readonly group: string }) {
  const href = groupHref(group)
  const { committed, candidate } = useResource<GroupView>(href).data ?? {}
  return (
    <p class="note warn">
      <a href={href}>{group}</a> runs {versionText(version, plus)}.{' '}
      {plus === undefined ? 'The newer versions below' : 'Some changes of this ConfigSet'}{' '}
      {candidate ? 'are not committed' : 'do not run'} in this group.{' '}
      {committed?.job && !candidate && (
        <>
          Its current revision was committed at <Time at={committed.at} /> by{' '}
          <a href={`/jobs/${committed.job}`}>a job that {committed.by} started</a>.
        </>
      )}
    </p>
  )
}

function AuditLink({ path }: { readonly path: string }) {
  return <a href={`/audit?resource=${encodeURIComponent(`configset${path}`)}`}>View in the audit log</a>
}

interface VersionsProps {
  readonly versions: readonly HistoryView[]
  readonly isOfKey?: boolean
  /** The ConfigSet's path, if the list starts at its head and offers to restore earlier versions. */
  readonly restorable?: string
}

function Versions({ versions, isOfKey = false, restorable }: VersionsProps) {
  const head = versions[0]?.version ?? 0
  return (
    <ol class="plain history">
      {versions.map(({ version, by, at, job, message, changes, changed = 0, outcome, deleted, ...rest }) => (
        <li key={version}>
          <p>
            <strong>Version {version}</strong> {deleted ? 'deleted ' : ''}by{' '}
            <strong>
              <Authors by={by} request={rest.request} />
            </strong>
            , <Time at={at} />{' '}
            {outcome !== undefined && (
              <>
                <Status is={outcome.undone === true ? 'undone' : outcome.state} />{' '}
                <a href={`/jobs/${job}`}>View job</a>
              </>
            )}
          </p>
          {rest.request !== undefined && (
            <p>
              <RequestLink of={rest.request} />
            </p>
          )}
          <Origin of={rest.promotedFrom} />
          {message !== undefined && (
            <p>
              <q>{firstLineOf(message)}</q>
            </p>
          )}
          {isOfKey && message === undefined && rest.request === undefined && (
            <p class="quiet">
              {outcome === undefined
                ? 'The job is no longer retained. Check the audit log for its message.'
                : 'No message.'}
            </p>
          )}
          {outcome?.reason !== undefined && <p class="quiet">{outcome.reason}</p>}
          {changes === undefined ? (
            <p class="quiet">The diff is not available because the previous version is no longer retained.</p>
          ) : (
            <EntryChanges changes={changes} summarizesFlags />
          )}
          {changes !== undefined && changed > changes.length && (
            <p class="quiet">This version also changed {plural(changed - changes.length, 'other key')}.</p>
          )}
          <Overridden of={rest} />
          {restorable !== undefined && version < head && !deleted && (
            <Restore path={restorable} {...{ version, head }} />
          )}
        </li>
      ))}
    </ol>
  )
}

interface RestoreProps {
  readonly path: string
  readonly version: number
  /** Central rejects the restore if the ConfigSet has changed since the user saw this version. */
  readonly head: number
}

function Restore({ path, version, head }: RestoreProps) {
  return (
    <div class="actions">
      <PreviewedAction
        verb="restore"
        object={`version ${version} of ${path}`}
        isDestructive
        disabledReason={usePermissionBlocker(`configset${path}`)}
        command={`konor config undo ${path} --to ${version}`}
        effect={`Every key returns to its value in version ${version}, so all later changes of this ConfigSet are discarded. To undo only one change, open its job.`}
        write={{
          method: 'POST',
          path: '/admin/rollback',
          body: { namespace: path, version },
          ifMatch: String(head),
        }}
        done={job => navigate(`/jobs/${job.id}`)}
      />
    </div>
  )
}

function Origin({ of }: { readonly of: HistoryView['promotedFrom'] }) {
  if (of === undefined) return null
  return (
    <p>
      Promoted from <a href={pathHref(of.path)}>{of.path}</a> version {of.version}.
    </p>
  )
}
