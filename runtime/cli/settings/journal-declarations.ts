import type { Setting } from './setting.ts'

/** Where a central keeps what it knows, and what it shares with others that keep it there, too. */
export const JOURNAL_SETTINGS: readonly Setting[] = [
  {
    name: 'journal',
    section: 'up',
    type: 'text',
    value: 'url',
    fallback: 'sqlite:',
    help: 'The journal. `sqlite:` keeps it in the data directory, for one central; `nats://HOST:PORT[,…]` on servers of NATS JetStream, for several.',
  },
  {
    name: 'journal-name',
    section: 'up',
    type: 'text',
    value: 'name',
    fallback: 'konor',
    help: 'Parts clusters that keep their journals on the same servers of NATS.',
  },
  {
    name: 'cluster-key',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'The key that all centrals of a cluster have, as `konor cluster-key` makes it; needed with a journal on NATS.',
  },
  {
    name: 'value-keys',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'The keys that seal values, made when it is not there: values.keys in the data directory, unless given. Several centrals name one file on storage that they share.',
  },
  {
    name: 'nats-creds',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A credentials file for the servers of NATS.',
  },
  {
    name: 'nats-tls-ca',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'Who signed the certificates of the servers of NATS, PEM; with it only TLS is spoken.',
  },
  {
    name: 'nats-max-file-store',
    section: 'up',
    type: 'text',
    value: 'size',
    help: 'What each server of NATS may store, as in its max_file_store: 50GB. Servers do not tell it; central warns when the journal takes three quarters of it.',
  },
  {
    name: 'advertise-http',
    section: 'up',
    type: 'text',
    value: 'url',
    help: 'Where the other centrals reach REST here, as in https://konor-1:7600; what was bound, unless given.',
  },
]
