/** The offer that the demo deploys, its path, and the entry with its address. */
export const DEMO_OFFER = 'postgres'
export const DEMO_DEPLOYMENT = '/teams/payments/db'
export const DEMO_ADDRESS = 'database'

const PROGRAMS = {
  plan: `if [ ! -e "$KONOR_STATE" ]; then echo add database
elif [ "$(cat "$KONOR_STATE")" != "$KONOR_WITH_SIZE" ]; then echo replace database its size cannot be changed in place
fi`,
  apply: `echo "> creating a $KONOR_WITH_SIZE database"
echo "$KONOR_WITH_SIZE" >"$KONOR_STATE"`,
  destroy: 'rm "$KONOR_STATE"',
  outputs: `printf '{ "${DEMO_ADDRESS}": "%s.%s.example:5432" }' "$KONOR_WITH_SIZE" "$KONOR_NAME"`,
}

/** An offer for the `script` engine that needs no cloud. It only writes a line to its state. */
export function demoOffer(runners: string): object {
  const files = Object.entries(PROGRAMS).map(([name, text]) => [`database/${name}`, `#!/bin/sh\n${text}\n`])
  const size = {
    enum: ['small', 'large'],
    default: 'small',
    description: 'changing the size replaces the database',
  }
  return {
    kind: 'Offer',
    metadata: { name: DEMO_OFFER },
    spec: {
      about: 'A mock database: four shell scripts that output an address.',
      urgentOutputs: [DEMO_ADDRESS],
      form: { properties: { size } },
      engines: [{ script: 'database', runners }],
      files: Object.fromEntries(files),
    },
  }
}
