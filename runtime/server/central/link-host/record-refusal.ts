import type { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { groupsToNotify, type TokenRefusedBody } from '../../../core/leader/commands/refused-tokens.ts'
import { systemInput } from '../../../core/leader/input-of.ts'
import type { SessionHost } from './session-host.ts'

/** Records a failed redemption if the token is at fault, and the node had its secret. Never rejects. */
export async function recordRefusal(
  { leader, clock, logger }: Pick<SessionHost<never>, 'leader' | 'clock' | 'logger'>,
  token: string,
  { code, details }: KonorError,
): Promise<void> {
  const reason = details['reason'] as TokenRefusedBody['reason'] | 'unknown'
  if (code !== 'KONOR_ENGINE_TOKEN_REFUSED' || reason === 'unknown') return
  if (groupsToNotify(leader.view, token, clock.wallMs()).length === 0) return
  try {
    await leader.submitFact(systemInput('token-refused', { token, reason }))
  } catch (err) {
    logger.warn({ err, tokenId: token }, 'cannot record a rejected join token for its alert')
  }
}
