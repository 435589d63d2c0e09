import type { DiffView } from '../../core/contract/views.ts'
import type { FleetDiffView } from '../../core/contract/fleet-views.ts'
import type { DeploymentView } from '../../core/contract/deployment-views.ts'
import { deploymentDocument } from '../../core/manifest/documents-in.ts'
import { mayChange } from '../../core/contract/deployment-views.ts'
import { previewText } from '../output/deployment-text.ts'
import { deployments } from '../resources/deployments.ts'
import { ExitWith } from '../run-program.ts'
import { fileOption, manifestBody } from '../manifest-files.ts'
import { renderDiff, renderFleetDiff } from '../output/render-diff.ts'
import type { Session } from '../session.ts'
import { printWarnings } from '../cli-io.ts'
import { type ManifestFlags, manifestQuery, addManifestOptions, withWayOut } from '../manifest-options.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'
import { fetchDiff } from '../client/fetch-diff.ts'
import { jsonBody } from '../client/client.ts'
import { revealOption } from '../reveal-option.ts'

export function declareDiff(program: CliCommand): void {
  const subcommand = program
    .command('diff')
    .summary('show what manifests would change')
    .description(
      'Show what applying manifests would change, including engine plans. Without -f, compare restored or copied data with the configuration that the nodes run. Exit code 0 means no changes. Exit code 1 means that there are changes, or that the state of a node or deployment is unknown.',
    )
    .addOption(fileOption().makeOptionMandatory(false))
    .argument('[kind]', '"deployment", to check one deployment for drift')
    .argument('[path]', 'deployment path')
    .completes(['deployment'])
    .addOption(revealOption())
    .example('konor diff -f payments.yaml', 'Preview the changes in a file')
    .example('konor diff deployment /shop/orders-db', 'Check a deployment for drift')
    .example('konor diff', 'Preview a takeover after a restore')
    .example('konor diff -f manifests/ && echo up to date', 'Check for changes in a script')
    .next('konor apply -f FILE --wait.')
    .run(async (session, kind: string | undefined, path: string | undefined, options: ManifestFlags) => {
      const query = manifestQuery(options)
      if (kind !== undefined) {
        if (kind === 'deployment' && path !== undefined && options.file === undefined)
          return diffDeployment(session, path)
        throw usageError('expected konor diff -f FILE, or konor diff deployment PATH')
      }
      if (options.file === undefined) return diffFleet(session)
      const body = await manifestBody(options, session.io)
      const { diff, obstacle } = await withWayOut(
        { ...options, request: true },
        fetchDiff(session.client(body), body, query),
      )
      const names = [
        ...diff.sets.map(({ path }) => `configset${path}`),
        ...(diff.documents ?? []).map(({ address }) => address),
        ...new Set(diff.groups.map(({ group }) => `group/${group}`)),
        ...(diff.deployments ?? []).filter(mayChange).map(({ path }) => `deployment${path}`),
      ]
      await session.print({
        data: diff,
        names: [...new Set(names)],
        text: () => renderDiff(diff, session.io),
      })
      printWarnings(session.io, diff)
      if (obstacle) throw obstacle
      if (diff.changed) throw new ExitWith(1)
    })
  addManifestOptions(subcommand)
}

async function diffDeployment(session: Session, path: string): Promise<void> {
  const view = await session.client().get<DeploymentView>(deployments.route(path))
  const body = jsonBody(deploymentDocument(view))
  const diff = await session
    .client(body)
    .write<DiffView>('POST', '/api/v1/diff', { body, query: { keepEdits: false } })
  // The document pins the version, which is not a real difference. Only the engine plan counts.
  const [preview = { path: view.path, unplanned: 'central did not request an engine plan' }] =
    diff.deployments ?? []
  const changed = mayChange(preview)
  await session.print({
    data: { changed, sets: [], groups: [], deployments: [preview] },
    names: changed ? [`deployment${view.path}`] : [],
    text: () => previewText(preview),
  })
  if (changed) throw new ExitWith(1)
}

async function diffFleet(session: Session): Promise<void> {
  const diff = await session.client().get<FleetDiffView>('/api/v1/fleet/diff')
  const { changed, groups, look: recovery } = diff
  // A script that forgot `-f` must not get a "no changes" result.
  if (recovery === undefined && groups.length === 0)
    throw usageError(
      'specify manifests with -f: this central is the leader, and no node has reported a revision that it lacks',
    )
  const names = groups.map(({ group }) => `group/${group}`)
  await session.print({ data: diff, names, text: () => renderFleetDiff(diff, session.io) })
  const { told: _, ...unconfirmed } = recovery ?? { told: 0 }
  if (changed || Object.values(unconfirmed).some(list => list.length > 0)) throw new ExitWith(1)
}
