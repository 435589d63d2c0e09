export const CROCKFORD = '0123456789abcdefghjkmnpqrstvwxyz'

/** Returns the first ten characters of a lower-case ULID: 48 bits of wall clock time in Crockford's base 32. */
export function timeOfId(wallMs: number): string {
  let time = Math.max(0, Math.floor(wallMs))
  let id = ''
  for (let index = 0; index < 10; index++) {
    id = (CROCKFORD[time % 32] ?? '0') + id
    time = Math.floor(time / 32)
  }
  return id
}
