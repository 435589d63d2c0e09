import type { Bench } from './bench.ts'
import { accessLogBench } from './benches/access-log.ts'
import { consulBench } from './benches/consul.ts'
import { crowdBench } from './benches/crowd.ts'
import { dataSizeBench, sharedSetBench } from './benches/data-size.ts'
import { decodeBench } from './benches/decode.ts'
import { deploymentsBench } from './benches/deployments.ts'
import { diskBench } from './benches/disk.ts'
import { failoverTimeBench } from './benches/failover-time.ts'
import { featuresBench } from './benches/features.ts'
import { flagsBench } from './benches/flags.ts'
import {
  failoverBench,
  fleetBench,
  linksBench,
  sharedLinksBench,
  timelineBench,
  welcomeBench,
} from './benches/fleet.ts'
import { footprintBench } from './benches/footprint.ts'
import { fullHeapBench } from './benches/full-heap.ts'
import { gossipBench, gossipLargeBench, gossipLossBench, gossipStallsBench } from './benches/gossip.ts'
import { gossipUdpBench } from './benches/gossip-udp.ts'
import { growthBench, wideChangeBench } from './benches/growth.ts'
import { inspectorBench } from './benches/inspector.ts'
import { kernelBench } from './benches/kernel.ts'
import { kubeSyncBench } from './benches/kube-sync.ts'
import { languagesBench } from './benches/languages.ts'
import { logBench } from './benches/log.ts'
import { logBytesBench } from './benches/log-bytes.ts'
import { manyServicesBench } from './benches/many-services.ts'
import { mapBench } from './benches/map.ts'
import { noiseBench } from './benches/noise.ts'
import { outagesBench } from './benches/outages.ts'
import { podDeployBench } from './benches/pod-deploy.ts'
import { portBench } from './benches/port.ts'
import { largeProgressBenches, progressBench } from './benches/progress.ts'
import { readsBench } from './benches/reads.ts'
import { recoveryBench } from './benches/recovery.ts'
import { rehearsalBench } from './benches/rehearsal.ts'
import { requestCountingBench } from './benches/request-counting.ts'
import { requestVerdictsBench } from './benches/request-verdicts.ts'
import { stoppedWorkBench } from './benches/stopped-work.ts'
import { worseThanControlBench } from './benches/worse-than-control.ts'
import { sameJobBench } from './benches/same-job.ts'
import { simulatorBench } from './benches/simulator.ts'
import { cliBench, startBench } from './benches/start.ts'
import { codePathBench } from './benches/code-path.ts'
import { guardedCostBench, manyBakesBench, manyGroupsBench } from './benches/rollout-cost.ts'
import { undoBench } from './benches/undo.ts'
import { writesBench } from './benches/writes.ts'

/** In run order. The machine's baseline capabilities come first. */
export const allBenches: readonly Bench[] = [
  diskBench,
  kernelBench,
  readsBench,
  startBench,
  cliBench,
  footprintBench,
  kubeSyncBench,
  decodeBench,
  writesBench,
  logBench,
  logBytesBench,
  consulBench,
  sameJobBench,
  dataSizeBench,
  sharedSetBench,
  crowdBench,
  linksBench,
  welcomeBench,
  podDeployBench,
  timelineBench,
  fleetBench,
  undoBench,
  guardedCostBench,
  manyGroupsBench,
  manyBakesBench,
  manyServicesBench,
  fullHeapBench,
  sharedLinksBench,
  failoverTimeBench,
  failoverBench,
  recoveryBench,
  growthBench,
  wideChangeBench,
  gossipBench,
  gossipStallsBench,
  gossipLossBench,
  gossipLargeBench,
  gossipUdpBench,
  simulatorBench,
  rehearsalBench,
  requestCountingBench,
  accessLogBench,
  portBench,
  requestVerdictsBench,
  stoppedWorkBench,
  worseThanControlBench,
  outagesBench,
  progressBench,
  ...largeProgressBenches,
  noiseBench,
  inspectorBench,
  mapBench,
  deploymentsBench,
  languagesBench,
  featuresBench,
  flagsBench,
  codePathBench,
]
