/** The errors of Slack's incoming webhooks that a repeated request cannot fix. Slack sends the name as the body. */
const SLACK_ERRORS: ReadonlySet<string> = new Set(
  `action_prohibited channel_is_archived channel_not_found invalid_attachments invalid_blocks invalid_blocks_format
  invalid_payload invalid_token no_active_hooks no_service no_service_id no_team no_text team_disabled
  posting_to_general_channel_denied too_many_attachments user_not_found`.split(/\s+/),
)

/** The name of a permanent error in a response. Other text is never reported, because it may quote the secret URL. */
export function permanentErrorIn(status: number, body = ''): string | undefined {
  return status >= 400 && status < 500 && SLACK_ERRORS.has(body.trim()) ? body.trim() : undefined
}
