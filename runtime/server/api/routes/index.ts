import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { actorRoutes } from './actors.ts'
import { adminRoutes } from './admin.ts'
import { analyticsRoutes } from './analytics.ts'
import { appRoutes } from './apps.ts'
import { centralRoutes, clusterRoutes, gossipRoutes } from './cluster.ts'
import { configRoutes, historyRoutes } from './config.ts'
import { timelineRoutes } from './timelines.ts'
import { keyRoutes, tokenRoutes } from './credentials.ts'
import { catalogRoutes, deploymentRoutes, jobLogRoutes } from './deployments.ts'
import { dependencyRoutes, quotaRoutes } from './platform.ts'
import { eventRoutes } from './events.ts'
import { gitopsRoutes } from './gitops.ts'
import { groupRoutes, rolloutRoutes } from './groups.ts'
import { healthRoutes, metricsRoutes } from './health.ts'
import { importRoutes } from './import.ts'
import { jobRoutes } from './jobs.ts'
import { kindRoutes } from './kinds.ts'
import { manifestRoutes } from './manifests.ts'
import { nodeRoutes } from './nodes.ts'
import { orderRoutes } from './orders.ts'
import { overviewRoutes } from './overview.ts'
import { pageRoutes } from './pages.ts'
import { auditRoutes, recordRoutes } from './records.ts'
import { errorPageRoutes, openApiRoutes } from './reference.ts'
import { rehearsalRoutes } from './rehearsals.ts'
import { requestRoutes, whoAmIRoute } from './requests.ts'
import { sealRoutes } from './seal.ts'
import { sessionRoutes, sessionTicketRoutes } from './session.ts'
import { gitHookRoute, sourceRoutes } from './sources.ts'
import { upgradeRoutes } from './upgrades.ts'
import { promotionRoutes } from './promotions.ts'
import { valueRoutes } from './values.ts'

/** Declares the routes of one resource, in their own scope. See `../route-defaults.ts` for the `config` options. */
export type DeclareRoutes = (app: FastifyInstance, context: ApiContext) => void

/** All resources, in the order of the OpenAPI document. */
export const routes: readonly DeclareRoutes[] = [
  healthRoutes,
  metricsRoutes,
  openApiRoutes,
  overviewRoutes,
  manifestRoutes,
  rehearsalRoutes,
  jobRoutes,
  configRoutes,
  importRoutes,
  historyRoutes,
  valueRoutes,
  promotionRoutes,
  kindRoutes,
  groupRoutes,
  rolloutRoutes,
  timelineRoutes,
  tokenRoutes,
  keyRoutes,
  requestRoutes,
  whoAmIRoute,
  sealRoutes,
  sessionRoutes,
  sessionTicketRoutes,
  nodeRoutes,
  appRoutes,
  catalogRoutes,
  upgradeRoutes,
  dependencyRoutes,
  quotaRoutes,
  orderRoutes,
  deploymentRoutes,
  jobLogRoutes,
  sourceRoutes,
  gitHookRoute,
  gitopsRoutes,
  analyticsRoutes,
  centralRoutes,
  clusterRoutes,
  gossipRoutes,
  actorRoutes,
  eventRoutes,
  recordRoutes,
  auditRoutes,
  adminRoutes,
  errorPageRoutes,
  pageRoutes,
]
