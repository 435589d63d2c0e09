import { Option } from 'commander'

/** The flag of a command that prints a diff. The session turns it into `CliIo.masksDiffs`. */
export function revealOption(): Option {
  return new Option(
    '--reveal',
    'show plain values that look like secrets in the diff; sealed values stay hidden',
  )
}
