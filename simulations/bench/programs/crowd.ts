import { decodeToken } from '../../../actors/vocabulary/token.ts'
import { joinCrowd } from '../../kit/crowd-agent.ts'

// crowd PREFIX COUNT TOKEN: so many agents, as central sees them, in one process: each reports that it has applied
// whatever is wanted. Says `up` when all have.

const [, , prefix = '', count = '0', text = ''] = process.argv

await joinCrowd(
  decodeToken(text),
  Array.from({ length: Number(count) }, (_, index) => ({
    name: `${prefix}-${index}`,
    labels: { zone: 'bench' },
    version: 'bench',
    onDesire({ group, committed, candidate }, report) {
      const wanted = candidate ?? committed
      if (wanted === null) return
      const { revision, digest } = wanted
      const progress = { revision, phase: 'applied' } as const
      report({
        group,
        active: revision,
        digest,
        activation: revision,
        progress,
        fallback: null,
        processes: 2,
      })
    },
  })),
)
process.stdout.write('up\n')
