// A gRPC server for one Crossplane composition function. It implements only the Protobuf fields that the tests use.
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import { buffer } from 'node:stream/consumers'
import type { SelfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import type { KubeObject } from './objects.ts'

const [VARINT, DOUBLE, BYTES] = [0, 1, 2]
const [READY_TRUE, READY_FALSE, SEVERITY_FATAL] = [1, 2, 1]
/** A gRPC message starts with a compression flag and its length. */
const FRAME_HEADER_BYTES = 5

export interface Composed {
  /** The status of the composite resource. */
  readonly status: object
  readonly resources: Readonly<Record<string, { readonly resource: object; readonly isReady: boolean }>>
}

/** Returns the desired resources for the observed ones. An exception becomes a fatal result. */
export type Compose = (
  composite: KubeObject,
  observed: Readonly<Record<string, KubeObject>>,
) => Composed | Promise<Composed>

export async function serveFunction(t: TeardownContext, socket: string, tls: SelfSigned, compose: Compose) {
  const server = createSecureServer(tls, (request, response) => {
    const respond = async (): Promise<void> => {
      const message = await runFunction((await buffer(request)).subarray(FRAME_HEADER_BYTES), compose)
      const header = Buffer.alloc(FRAME_HEADER_BYTES)
      header.writeUInt32BE(message.length, 1)
      response.setHeader('content-type', 'application/grpc')
      response.addTrailers({ 'grpc-status': '0' })
      response.end(Buffer.concat([header, message]))
    }
    respond().catch((thrown: Error) => request.destroy(thrown))
  })
  await once(server.listen(socket), 'listening')
  t.teardown(() => void server.close())
}

/** Turns a `RunFunctionRequest` into a `RunFunctionResponse`. */
async function runFunction(request: Buffer, compose: Compose): Promise<Buffer> {
  const state = fieldOf(request, 2)
  const objectOf = (resource: Buffer) =>
    decodeMap(fieldOf(resource, 1), 1, decodeValue) as object as KubeObject
  const [composite, observed] = [objectOf(fieldOf(state, 1)), decodeMap(state, 2, objectOf)]
  try {
    const { status, resources } = await compose(composite, observed)
    const desired = encodeMap(2, resources, ({ resource, isReady }) =>
      Buffer.concat([nested(1, encodeStruct(resource)), integer(3, isReady ? READY_TRUE : READY_FALSE)]),
    )
    return nested(2, nested(1, nested(1, encodeStruct({ status }))), desired)
  } catch (thrown) {
    return nested(3, integer(1, SEVERITY_FATAL), nested(2, Buffer.from((thrown as Error).message)))
  }
}

/** Splits a message into its fields, each with its number and the bytes of its value. */
function fieldsOf(message: Buffer): readonly (readonly [number, Buffer])[] {
  const fields: [number, Buffer][] = []
  let at = 0
  const readVarint = (): number => {
    const byte = message.readUInt8(at++)
    return byte < 128 ? byte : byte - 128 + 128 * readVarint()
  }
  while (at < message.length) {
    const tag = readVarint()
    const length = tag % 8 === BYTES ? readVarint() : tag % 8 === DOUBLE ? 8 : 0
    const start = at
    if (tag % 8 === VARINT) readVarint()
    at += length
    fields.push([tag >> 3, message.subarray(start, at)])
  }
  return fields
}

function fieldOf(message: Buffer, number: number): Buffer {
  return fieldsOf(message).find(([one]) => one === number)?.[1] ?? Buffer.alloc(0)
}

function decodeMap<Value>(message: Buffer, number: number, decode: (value: Buffer) => Value) {
  const entries = fieldsOf(message).filter(([one]) => one === number)
  return Object.fromEntries(
    entries.map(([, entry]) => [String(fieldOf(entry, 1)), decode(fieldOf(entry, 2))]),
  )
}

/** Decodes a `google.protobuf.Value`. */
function decodeValue(message: Buffer): unknown {
  const [kind, bytes] = fieldsOf(message)[0] ?? [1, message]
  if (kind === 2) return bytes.readDoubleLE()
  if (kind === 3) return String(bytes)
  if (kind === 4) return bytes[0] === 1
  if (kind === 5) return decodeMap(bytes, 1, decodeValue)
  return kind === 6 ? fieldsOf(bytes).map(([, item]) => decodeValue(item)) : null
}

function encodeValue(value: unknown): Buffer {
  if (typeof value === 'number') {
    const double = Buffer.alloc(8)
    double.writeDoubleLE(value)
    return Buffer.concat([varint(2 * 8 + DOUBLE), double])
  }
  if (typeof value === 'string') return nested(3, Buffer.from(value))
  if (typeof value === 'boolean') return integer(4, Number(value))
  if (Array.isArray(value)) return nested(6, ...value.map(item => nested(1, encodeValue(item))))
  return nested(5, encodeStruct(Object(value)))
}

function encodeStruct(object: object): Buffer {
  return encodeMap(1, JSON.parse(JSON.stringify(object)), encodeValue)
}

function encodeMap<Value>(
  number: number,
  map: Readonly<Record<string, Value>>,
  encode: (value: Value) => Buffer,
) {
  return Buffer.concat(
    Object.entries(map).map(([key, value]) =>
      nested(number, nested(1, Buffer.from(key)), nested(2, encode(value))),
    ),
  )
}

function nested(number: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  return Buffer.concat([varint(number * 8 + BYTES), varint(content.length), content])
}

function integer(number: number, value: number): Buffer {
  return Buffer.concat([varint(number * 8 + VARINT), varint(value)])
}

function varint(value: number): Buffer {
  return value < 128 ? Buffer.of(value) : Buffer.concat([Buffer.of((value % 128) + 128), varint(value >> 7)])
}
