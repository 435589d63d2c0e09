import test from 'ava'
import type { RequestNotification } from '../../../actors/request-notification/statechart.ts'
import { requestNotificationBody } from './request-notification-body.ts'

const EVIL = '<!channel> *now* [here](https://evil.example) {{DATE(1)}} & <https://evil.example|safe>\u0007\n'

const NOTICE: RequestNotification = {
  namespace: '/app',
  target: 'a',
  event: 'rejected',
  request: 'r1',
  title: EVIL,
  author: 'key/ana',
  by: 'key/bo',
  reason: EVIL,
  changes: ['/app'],
  approvals: 0,
  needed: 1,
  atMs: 0,
}

const about = { deliveryId: 'd1', cluster: 'c1', publicUrl: 'https://konor.example' }

test('user input cannot create mentions, links or template expansions in any format', t => {
  const slack = JSON.parse(requestNotificationBody(NOTICE, 'slack', about))
  t.notRegex(slack.text, /[<>]/)
  const [section, link] = slack.blocks
  t.is(section.text.type, 'plain_text')
  t.true(section.text.text.includes('<!channel> *now*'), 'as it was written')
  t.regex(link.text.text, /^<https:\/\/konor\.example\/requests\/r1\|[\w ]+>$/)

  const { body, actions: open } = JSON.parse(requestNotificationBody(NOTICE, 'teams', about)).attachments[0]
    .content
  t.is(open[0].url, 'https://konor.example/requests/r1')
  for (const { type, inlines } of body) {
    t.deepEqual([type, inlines[0].type], ['RichTextBlock', 'TextRun'])
    t.false(inlines[0].text.includes('{{'))
  }
  t.like(JSON.parse(requestNotificationBody(NOTICE, 'json', about)), {
    delivery: 'd1',
    event: 'request.rejected',
    request: { title: EVIL, reason: EVIL, by: 'key/bo' },
  })
})

test("a long text is truncated to the receiver's limit", t => {
  const long = { ...NOTICE, title: 'x'.repeat(200), reason: 'y'.repeat(5_000) }
  t.true(JSON.parse(requestNotificationBody(long, 'slack', about)).blocks[0].text.text.length <= 3_000)
})

test('a break-glass publication differs from an approved one', t => {
  const published = { ...NOTICE, event: 'published' } as const
  for (const form of ['json', 'slack', 'teams'] as const) {
    t.notRegex(requestNotificationBody(published, form, about), /break-?glass/i)
    t.regex(requestNotificationBody({ ...published, isBreakGlass: true }, form, about), /break-?glass/i)
  }
})
