import test from 'ava'
import { joinedMessage, messageHeaders } from './change-message.ts'

test('a message sends its first line in its own header', t => {
  t.deepEqual(messageHeaders('one line\n'), { 'konor-message': 'one%20line' })
  t.deepEqual(messageHeaders('a\r\n\r\n\tb'), { 'konor-message': 'a', 'konor-message-body': '%0A%09b' })
  t.is(joinedMessage('a', '\n\tb'), 'a\n\n\tb')
})

test('a message has a limited length and no control characters', t => {
  for (const message of ['a'.repeat(201), `a\n${'ü'.repeat(1_001)}`, 'a\n\u001b[2J', 'a\nb\rc', '\u001b[2J'])
    t.throws(() => messageHeaders(message), { code: 'KONOR_API_INVALID_REQUEST' })
})
