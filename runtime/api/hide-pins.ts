import type { GroupView, RevisionView } from '../control/views.ts'
import type { Reader } from '../governance/vocabulary.ts'

/** A group without versions and digests of paths that are kept from somebody. That it layers them is for everyone. */
export function hidePins(reader: Reader, group: GroupView): GroupView {
  const { committed, candidate, previous, held } = group
  return {
    ...group,
    committed: committed && hideRevisionPins(reader, committed),
    ...(candidate === undefined ? {} : { candidate: hideRevisionPins(reader, candidate) }),
    ...(previous === undefined ? {} : { previous: hideRevisionPins(reader, previous) }),
    held: held.filter(({ path }) => reader.may('viewer', path)),
  }
}

export function hideRevisionPins(reader: Reader, revision: RevisionView): RevisionView {
  const pins = Object.entries(revision.pins).filter(([path]) => reader.may('viewer', path))
  return { ...revision, pins: Object.fromEntries(pins) }
}
