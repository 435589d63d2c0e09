import type { Notice } from '../../actors/notice/chart.ts'

/** How a webhook wants to hear of requests. */
export type NoticeForm = 'json' | 'slack' | 'teams'

export interface NoticeBodyOptions {
  readonly deliveryId: string
  readonly cluster: string
  /** Where people reach the inspector; left out: a command takes the place of the link. */
  readonly publicUrl?: string
}

/** Longest text that Slack takes in one block. */
const TEXT_LENGTH_MAX = 2_900

/** What a webhook is told, in the form that its receiver reads. What users wrote is text there, and nothing else. */
export function noticeBody(notice: Notice, form: NoticeForm, options: NoticeBodyOptions): string {
  const link = options.publicUrl && `${options.publicUrl}/requests/${encodeURIComponent(notice.request)}`
  if (form === 'json') return JSON.stringify(ownForm(notice, options, link))
  return chatBody(linesOf(notice, link), form, link)
}

/** Lines of text as a message of Slack or Teams, with a button where there is the link of a request. */
export function chatBody(lines: readonly string[], form: 'slack' | 'teams', link?: string): string {
  const text = lines.map(line => line.replaceAll(/\p{C}+/gu, ' ')).join('\n')
  const said = text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX).toWellFormed()}…` : text
  return JSON.stringify(form === 'slack' ? slackForm(said, link) : teamsForm(said, link))
}

function ownForm(notice: Notice, { deliveryId, cluster }: NoticeBodyOptions, link: string | undefined) {
  const { event, request, title, author, by, reason, changes, approvals, needed, atMs, namespace } = notice
  return {
    delivery: deliveryId,
    event: `request.${event}`,
    at: new Date(atMs).toISOString(),
    cluster,
    request: {
      id: request,
      title,
      author,
      by,
      namespace,
      changes,
      approvals,
      needed,
      ...(reason === null ? {} : { reason }),
      ...(link === undefined ? {} : { url: link }),
    },
  }
}

/** `plain_text` is shown as it is: no links, no mentions, no markup. Only the fallback has to be escaped. */
function slackForm(said: string, link: string | undefined) {
  const button = { type: 'button', text: plain('Open the request'), url: link }
  return {
    text: said.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
    mrkdwn: false,
    blocks: [
      { type: 'section', text: plain(said) },
      ...(link === undefined ? [] : [{ type: 'actions', elements: [button] }]),
    ],
  }
}

function plain(text: string) {
  return { type: 'plain_text', text, emoji: false }
}

/** An adaptive card. A `TextRun` knows no markup; only `{{DATE(…)}}` and its like are still looked for. */
function teamsForm(said: string, link: string | undefined) {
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
            : { actions: [{ type: 'Action.OpenUrl', title: 'Open the request', url: link }] }),
        },
      },
    ],
  }
}

const DONE: Readonly<Record<Notice['event'], (by: string, notice: Notice) => string>> = {
  submitted: (by, { needed }) => `${by} asks for ${needed === 1 ? 'an approval' : `${needed} approvals`}`,
  approved: by => `${by} approved it: it can be published`,
  rejected: by => `${by} sent it back`,
  published: by => `${by} published it`,
}

function linesOf(notice: Notice, link: string | undefined): readonly string[] {
  const { event, request, title, by, reason, changes } = notice
  return [
    title === '' ? `A change of ${changes.join(', ')}` : `${title} (${changes.join(', ')})`,
    `${DONE[event](by, notice)}${reason === null ? '' : `: ${reason}`}`,
    ...(link === undefined ? [`konor request show ${request}`] : []),
  ]
}
