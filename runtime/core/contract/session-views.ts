import { array, type Infer, object, oneOf, ref, text } from '../manifest/json-schema.ts'
import type { CentralView } from './fleet-views.ts'

const environment = object({ label: text() }, { colour: text('a CSS color') })

const fields = {
  name: text('the name of the API key or user'),
  role: oneOf('admin', 'viewer'),
  csrf: text('the value to send in `X-Konor-CSRF` with every write in this session'),
}

const optionalFields = {
  /** The environment's label, so that users do not mistake production for a test. */
  environment,
  warning: text("a warning about the caller's permissions or about this central"),
}

export const sessionSchema = object(fields, optionalFields)
export interface SessionView extends Infer<typeof sessionSchema> {}

export const resumedSessionSchema = object(
  { ...fields, from: text('the address that the browser used for the central that issued the ticket') },
  optionalFields,
)

export const ticketSchema = object({
  ticket: text('a single-use ticket, valid for 3 minutes on any central of the cluster'),
  centrals: array(ref<CentralView>('Central')),
})
export interface TicketView extends Infer<typeof ticketSchema> {}
