import { agentErrors } from './agent.ts'
import { analyticsErrors } from './analytics.ts'
import { apiErrors } from './api.ts'
import { appsErrors } from './apps.ts'
import { canonicalErrors } from './canonical.ts'
import { cliErrors } from './cli.ts'
import { engineErrors } from './engine.ts'
import type { ErrorSpec } from './error-spec.ts'
import { gossipErrors } from './gossip.ts'
import { journalErrors } from './journal.ts'
import { kernelErrors } from './kernel.ts'
import { linkErrors } from './link.ts'
import { manifestErrors } from './manifest.ts'
import { rehearsalErrors } from './rehearsal.ts'
import { requestErrors } from './request.ts'
import { replayErrors } from './replay.ts'
import { sealErrors } from './seal.ts'
import { socketErrors } from './socket.ts'
import { sourceErrors } from './source.ts'

/** The error table. It is the source of problem documents, exit codes and the error reference. */
export const errors = {
  ...agentErrors,
  ...analyticsErrors,
  ...apiErrors,
  ...appsErrors,
  ...canonicalErrors,
  ...cliErrors,
  ...engineErrors,
  ...gossipErrors,
  ...journalErrors,
  ...kernelErrors,
  ...linkErrors,
  ...manifestErrors,
  ...rehearsalErrors,
  ...replayErrors,
  ...requestErrors,
  ...sealErrors,
  ...socketErrors,
  ...sourceErrors,
} as const satisfies Record<string, ErrorSpec>

export type ErrorCode = keyof typeof errors
