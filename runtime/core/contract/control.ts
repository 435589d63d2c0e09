import type { AppAction } from '../../network/links/protocol.ts'
import type { AlertTestView, AnalyticsReads } from './analytics-views.ts'
import type { Caller } from './caller.ts'
import type { AppView, FleetDiffView, FleetGroupDiff, GossipView } from './fleet-views.ts'
import type { ControlReads } from './reads.ts'
import type { SourceControl } from './source-views.ts'
import type { Page, PageRequest } from './views.ts'
import type { ControlWrites } from './writes.ts'

/**
 * Everything that REST, the CLI and tests can request from a central. Every member throws `KonorError`. Depend on the
 * narrowest interface, since `StateReads` also serves historical states.
 */
export interface Control extends ControlReads, ControlWrites, FleetControl, SourceControl, AnalyticsReads {
  /** Sends one test to each alert receiver. Throws `KONOR_ENGINE_NOT_POSSIBLE` if there is none. */
  testAlerts(caller: Caller): Promise<readonly AlertTestView[]>
}

/** Node information from links and gossip that is not in the journal. */
export interface FleetControl {
  gossip(): GossipView
  /** Starts a gossip key rotation. Throws `KONOR_GOSSIP_ROTATING` if one is in progress. */
  rotateGossipKey(caller: Caller): Promise<GossipView>
  fleetDiff(): Promise<FleetDiffView>
  thawReverts(): Promise<readonly FleetGroupDiff[]>
  /** Returns the applications deployed from Git on all servers, as last reported by their agents. */
  apps(page: PageRequest, keep?: (node: string) => boolean): Page<AppView>
  app(node: string, name: string): AppView
  /** Rolls back, resumes following the repository, or retries. Resolves when the server accepts the action. */
  controlApp(
    request: {
      readonly node: string
      readonly app: string
      readonly action: AppAction
      readonly to?: string
    },
    caller: Caller,
  ): Promise<AppView>
}
