// Ways in which a change can fail, model-labelled from the summaries in danluu/post-mortems and icco/postmortems.
// They are not a representative sample of outages, so the benchmark reports no total.

export const MECHANISMS = {
  errors: 'requests fail, and processes stay up',
  hang: 'the process hangs after its acknowledgement',
  firewall: 'the change cuts its node off',
  'dead-host': 'the host dies at once',
  reboot: 'the host crashes and reboots',
  'second-write': "a generator's bad value follows a good one",
  empty: 'a generated list of backends is empty',
  'idle-canary': 'the canary has no traffic',
  'old-node': 'only one old node misbehaves',
  overload: 'a shared dependency fails under the whole fleet',
  'late-crash': 'a crash 20 s after the load',
  latent: 'a fault that a later event triggers',
  crash: 'a crash at load',
  outdated: 'a node returns with the old value',
} as const

/** A mechanism's name is also its bad value. */
export type Mechanism = keyof typeof MECHANISMS
