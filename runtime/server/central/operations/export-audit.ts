import type { Leader } from '../../../core/leader/leader.ts'
import type { AuditLog } from '../../../lib/ports/audit-log.ts'
import { AUDIT_OUTPUT } from '../reads/folded-feed.ts'
import { auditView } from '../reads/read-audit.ts'

/** Writes each audit entry that this leader makes durable to the audit log. Returns an unsubscribe function. */
export function exportAudit(leader: Pick<Leader, 'onFolded' | 'position'>, auditLog: AuditLog): () => void {
  return leader.onFolded(({ timeline, seq, wallMs, outputs }) => {
    for (const [k, output] of outputs.entries()) {
      if (output.type !== AUDIT_OUTPUT) continue
      const entry = auditView({ id: { timeline, seq, k }, epoch: leader.position.epoch, wallMs, output })
      const isSecretRead = entry.action === 'config.reveal' && entry.outcome === 'accepted'
      auditLog.write(wallMs, { type: isSecretRead ? 'secret-read' : 'audit', ...entry })
    }
  })
}
