/** Longest text that Slack takes in one block. */
const TEXT_LENGTH_MAX = 2_900

/** A link below a message. */
export interface ChatLink {
  readonly title: string
  readonly url: string
}

/** Lines of text as a message of Slack or Teams. What users wrote is text there, and nothing else. */
export function chatBody(lines: readonly string[], form: 'slack' | 'teams', link?: ChatLink): string {
  const said = cutText(lines.map(oneLine).join('\n'), TEXT_LENGTH_MAX)
  return JSON.stringify(form === 'slack' ? slackForm(said, link) : teamsForm(said, link))
}

/** Without line breaks and control characters, so that text cannot pose as a line or a header of ours. */
export function oneLine(text: string): string {
  return text.replaceAll(/[\p{C}\p{Zl}\p{Zp}]+/gu, ' ')
}

export function cutText(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax).toWellFormed()}…` : text
}

/**
 * `plain_text` is shown as it is: no links, no mentions, no markup. Only the fallback has to be escaped. The link is no
 * button, because Slack marks a button with a warning unless an app acknowledges each click.
 */
function slackForm(said: string, link: ChatLink | undefined) {
  const linked = link && `<${escaped(link.url.replaceAll('|', '%7C'))}|${escaped(link.title)}>`
  return {
    text: escaped(said),
    mrkdwn: false,
    unfurl_links: false,
    blocks: [
      { type: 'section', text: plain(said) },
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

/** An adaptive card. A `TextRun` knows no markup; only `{{DATE(…)}}` and its like are still looked for. */
function teamsForm(said: string, link: ChatLink | undefined) {
  const runs = said.split('\n').map(line => ({ type: 'TextRun', text: line.replaceAll('{{', '{\u200b{') }))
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
