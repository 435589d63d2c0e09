import type { AppAction } from '../../network/links/protocol.ts'
import type { AlertTestView, AnalyticsReads } from './analytics-views.ts'
import type { Caller } from './caller.ts'
import type { AppView, FleetDiffView, GossipView } from './fleet-views.ts'
import type { ControlReads } from './reads.ts'
import type { SourceControl } from './source-views.ts'
import type { Page, PageRequest } from './views.ts'
import type { ControlWrites } from './writes.ts'

/**
 * All that REST, the command line and tests may ask of a central. Every member throws `KonorError`. Code that needs a
 * part takes that part: `StateReads` serves a moment of the past as well as the present.
 */
export interface Control extends ControlReads, ControlWrites, FleetControl, SourceControl, AnalyticsReads {
  /** Sends a test to each receiver of alerts, once. `KONOR_ENGINE_NOT_POSSIBLE` where there is none. */
  testAlerts(caller: Caller): Promise<readonly AlertTestView[]>
}

/** What is known of the nodes by their links and by gossip, and is in no journal. */
export interface FleetControl {
  gossip(): GossipView
  /** Begins to rotate the group key of gossip; refuses with `KONOR_GOSSIP_ROTATING` while that is under way. */
  rotateGossipKey(caller: Caller): Promise<GossipView>
  fleetDiff(): Promise<FleetDiffView>
  /** Applications from Git on all servers, as their agents told them last. */
  apps(page: PageRequest, keep?: (node: string) => boolean): Page<AppView>
  app(node: string, name: string): AppView
  /** Goes back, follows the repository again, or tries again; resolves when the server has taken it. */
  steerApp(
    request: {
      readonly node: string
      readonly app: string
      readonly action: AppAction
      readonly to?: string
    },
    caller: Caller,
  ): Promise<AppView>
}
