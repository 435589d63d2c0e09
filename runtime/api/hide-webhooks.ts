import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { DocumentView } from '../control/views.ts'
import { notifyIn } from '../governance/notify.ts'
import type { Reader } from '../governance/vocabulary.ts'
import { hostOf, shownAddress } from '../sealing/sealed-address.ts'

/**
 * A document as somebody may read it. Of the webhooks that a Namespace names its admins see the sealed address, which
 * they may give back, and everybody else the host. Of an address that is stored in plain, nobody sees more than that.
 */
export function hideWebhooks(reader: Reader, kind: string, view: DocumentView): DocumentView {
  const notify = notifyIn(kind, view as Readonly<Record<string, CborValue>>)
  if (notify.length === 0) return view
  const shown = reader.may('admin', String(view.path)) ? shownAddress : hostOf
  return { ...view, notify: notify.map(one => ({ ...one, url: shown(one.url) })) as unknown as CborValue }
}
