/** Fits Slack's limit for the text of one block. */
const TEXT_LENGTH_MAX = 2_900

/** A link below a message. */
export interface ChatLink {
  readonly title: string
  readonly url: string
}

/** Formats lines as a Slack or Teams message. User input is never interpreted as markup. */
export function chatBody(lines: readonly string[], form: 'slack' | 'teams', link?: ChatLink): string {
  const message = truncateText(lines.map(oneLine).join('\n'), TEXT_LENGTH_MAX)
  return JSON.stringify(form === 'slack' ? slackBody(message, link) : teamsBody(message, link))
}

/** Replaces newlines and control characters, so that text cannot forge a line or a header. */
export function oneLine(text: string): string {
  return text.replaceAll(/[\p{C}\p{Zl}\p{Zp}]+/gu, ' ')
}

export function truncateText(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax).toWellFormed()}…` : text
}

/**
 * Slack shows `plain_text` literally, without links, mentions or markup, so only the fallback needs escaping. The link
 * is not a button, because Slack shows a warning on a button unless an app acknowledges each click.
 */
function slackBody(message: string, link: ChatLink | undefined) {
  const linked = link && `<${escaped(link.url.replaceAll('|', '%7C'))}|${escaped(link.title)}>`
  return {
    text: escaped(message),
    mrkdwn: false,
    unfurl_links: false,
    blocks: [
      { type: 'section', text: plain(message) },
      ...(linked === undefined
        ? []
        : [{ type: 'section', text: { type: 'mrkdwn', text: linked, verbatim: true } }]),
    ],
  }
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

function plain(text: string) {
  return { type: 'plain_text', text, emoji: false }
}

/** Builds an Adaptive Card. A `TextRun` has no markup, but Teams still expands templates such as `{{DATE(…)}}`. */
function teamsBody(message: string, link: ChatLink | undefined) {
  const runs = message.split('\n').map(line => ({ type: 'TextRun', text: line.replaceAll('{{', '{\u200b{') }))
  return {
    type: 'message',
    attachments: [
      {
        contentType: 'application/vnd.microsoft.card.adaptive',
        contentUrl: null,
        content: {
          $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
          type: 'AdaptiveCard',
          version: '1.4',
          body: runs.map(run => ({ type: 'RichTextBlock', inlines: [run] })),
          ...(link === undefined
            ? {}
            : { actions: [{ type: 'Action.OpenUrl', title: link.title, url: link.url }] }),
        },
      },
    ],
  }
}
