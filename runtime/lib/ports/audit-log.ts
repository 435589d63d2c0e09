/** One line of the audit log, without its time. It must hold no secret and no configuration value. */
export interface AuditLine {
  readonly type: 'audit' | 'secret-read' | 'preview' | 'denied'
  readonly [field: string]: unknown
}

/** The destination of `konor up --audit-log`. */
export interface AuditLog {
  /** Returns at once and never throws. `wallMs` is the time of the event. */
  write(wallMs: number, line: AuditLine): void
}
