import { errorTable } from './error-spec.ts'

export const gossipErrors = errorTable({
  KONOR_GOSSIP_MALFORMED: {
    status: 400,
    exit: 20,
    retryable: false,
    title: 'A gossip message is malformed',
    help: "A sender that has the group key sent an invalid message. The message was dropped and counted. Use the sender's address to find the process.",
  },
  KONOR_GOSSIP_OVERSIZED: {
    status: 413,
    exit: 20,
    retryable: false,
    title: 'A gossip message is too large',
    help: 'A datagram is limited to 1,200 bytes and is never fragmented. Larger messages must be sent in chunks over a TCP stream.',
  },
  KONOR_GOSSIP_KEY_INVALID: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'A gossip key cannot be used',
    help: 'A group key must be 32 random bytes. Install a key before you use it, and switch to another key before you remove it.',
  },
  KONOR_GOSSIP_KEYS_FULL: {
    status: 409,
    exit: 4,
    retryable: true,
    title: 'The gossip keyring is full',
    help: 'Finish the current rotation by removing the keys that no member uses. Then install the new key.',
  },
  KONOR_GOSSIP_ROTATING: {
    status: 409,
    exit: 4,
    retryable: true,
    title: 'A gossip key rotation is in progress',
    help: 'Only one rotation can run at a time. `konor gossip status` shows its progress and the nodes that it is waiting for. Try again after it finishes.',
  },
  KONOR_GOSSIP_SESSION_EXHAUSTED: {
    status: 500,
    exit: 20,
    retryable: true,
    title: 'A gossip session has exhausted its packet counter',
    help: 'Counter values are never reused. Restart the process to start a new session.',
  },
  KONOR_GOSSIP_ADDRESS: {
    status: 422,
    exit: 2,
    retryable: false,
    title: 'The gossip address is invalid',
    help: 'Use IP:PORT with a port from 1 to 65535, and put an IPv6 address in brackets. Resolve a host name to its IP address first.',
  },
  KONOR_GOSSIP_BIND: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'Cannot listen on the gossip address',
    help: 'Another process is using the UDP or TCP port, or the address does not belong to this machine. Set a different address with --gossip.',
  },
  KONOR_GOSSIP_STREAM: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'A gossip stream failed',
    help: 'The peer is unreachable, its TCP port is closed, or it is not a member. A failed stream counts as only one failed probe.',
  },
  KONOR_GOSSIP_REQUEST_REFUSED: {
    status: 503,
    exit: 6,
    retryable: true,
    title: 'A gossip member rejected a request',
    help: 'The member is handling too many requests (`busy`), is rate limiting (`rate`), or runs an older version that does not support the request (`unknown`). The sender tries another member automatically.',
  },
})
