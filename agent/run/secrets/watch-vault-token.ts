import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import { RESOLVE_TIMEOUT_MS } from '../../sdk/read-references.ts'
import { INVALID_TOKEN, type VaultApi } from './vault-api.ts'

const PAUSE_MS = { min: 1_000, afterProblem: 30_000, max: 300_000 }
/** The share of its lifetime at which a token is reported. Vault Agent replaces a file's token before a tenth. */
const REPORTED_SHARE = { variable: 1 / 3, file: 1 / 10 }

/**
 * Renews the token after half of its lifetime. Calls `report` after each check, with a message if the token has
 * expired or will expire soon. Returns a function that stops it.
 */
export function watchVaultToken(
  vault: VaultApi,
  clock: Clock,
  report: (problem: string | undefined) => void,
): () => void {
  const { tokenSource } = vault.connection
  if (tokenSource === undefined) return () => undefined
  let isStopped = false
  let pauseMs = PAUSE_MS.afterProblem
  const check = async (): Promise<void> => {
    const attempt = new AbortController()
    const cancelTimeout = clock.startTimer(RESOLVE_TIMEOUT_MS, () => attempt.abort())
    cancel = () => attempt.abort()
    try {
      const { problem, ttlMs } = await maintain(vault, REPORTED_SHARE[tokenSource], attempt.signal)
      pauseMs = Math.min(ttlMs / 5, problem === undefined ? PAUSE_MS.max : PAUSE_MS.afterProblem)
      report(problem)
    } catch {
      // An outage is no evidence about the token, and a read reports it.
      pauseMs = Math.min(pauseMs, PAUSE_MS.afterProblem)
    }
    cancelTimeout()
    if (!isStopped) cancel = clock.startTimer(Math.max(PAUSE_MS.min, pauseMs), () => void check())
  }
  let cancel = clock.startTimer(PAUSE_MS.min, () => void check())
  return () => {
    isStopped = true
    cancel()
  }
}

async function maintain(
  vault: VaultApi,
  reportedShare: number,
  signal: AbortSignal,
): Promise<{ problem?: string; ttlMs: number }> {
  let token = await vault.lookUpToken(signal)
  if (token !== 'invalid' && token.renewable && (token.ttl ?? 0) <= (token.creation_ttl ?? 0) / 2) {
    await vault.renewToken(token.creation_ttl ?? 0, signal)
    token = await vault.lookUpToken(signal)
  }
  if (token === 'invalid') return { problem: `${INVALID_TOKEN}: replace it`, ttlMs: Infinity }
  const { ttl = 0, creation_ttl: lifetime = 0, expire_time: expiry } = token
  const expiresMs = Date.parse(expiry ?? '')
  if (Number.isNaN(expiresMs)) return { ttlMs: Infinity }
  const ttlMs = 1_000 * ttl || 0
  if (ttl > lifetime * reportedShare) return { ttlMs }
  const minute = `${new Date(expiresMs).toISOString().slice(0, 16)}Z`
  return { problem: `the Vault token expires at ${minute} and cannot be renewed: replace it`, ttlMs }
}
