import {
  Context,
  Drop,
  evalToken,
  Expression,
  ParseStream,
  type TagToken,
  Tokenizer,
  toValue,
  toValueSync,
  TypeGuards,
  Value,
} from 'liquidjs'
import { isMap } from '../../../actors/domain/is-map.ts'
import { isTrue, type Operand, OPERATORS } from './comparisons.ts'
import { TemplateValueError } from './quoting-filters.ts'
import { checkedToken, VALUE_LISTS } from './strict-tags.ts'
import { INTEGER, isExact, readAs } from './value-types.ts'

/** The properties of `forloop` and `tablerowloop`. Their other members belong to Liquid. */
const LOOP_PROPERTY = /^(?:r?index0?|first|last|length|name|parentloop|row|col0?|col_first|col_last)$/

/* oxlint-disable typescript/unbound-method */

/** Corrects the parts of Liquid that have no option or hook. It changes Liquid's classes, so call it once. */
export function makeExpressionsStrict(): void {
  // The option `lenientIf` would also hide a misspelled name in a condition. Only `default` may take a missing one.
  const { value } = Value.prototype
  Value.prototype.value = function (this: Value, context: Context) {
    return value.call(this, context, this.filters[0]?.name === 'default')
  }
  Expression.prototype.evaluate = evaluate as Expression['evaluate']
  readOnlyRealProperties()
  refuseSkippedText()
  refuseSkippedBranches()
  checkNumbers()
}

/** Reads every variable first, so that a misspelled name is an error on either side of `and` and `or`. */
function evaluate(this: Expression, context: Context, isLenient?: boolean): unknown {
  const operands: Operand[] = []
  const take = (): Operand => operands.pop() ?? syntaxError('an operator lacks a value')
  for (const token of this.postfix) {
    if (TypeGuards.isOperatorToken(token)) {
      const [operator, right] = [OPERATORS[token.operator], take()]
      const left = operator === undefined ? right : take()
      // `not` is the only operator with one operand.
      operands.push(() => (operator === undefined ? !isTrue(right()) : operator(left, right)))
    } else {
      const value: unknown = toValueSync(evalToken(token, context, isLenient))
      operands.push(() => value)
    }
  }
  return operands.length === 1 ? take()() : syntaxError('two values have no operator between them')
}

/** Liquid gives a map the property `size`, and gives null every property. */
function readOnlyRealProperties(): void {
  const { readProperty } = Context.prototype
  Context.prototype.readProperty = function (this: Context, owner: unknown, given): unknown {
    const key: unknown = toValue(given)
    if (typeof key !== 'string' && typeof key !== 'number') return undefined
    if (typeof owner === 'string') return key === 'size' ? Array.from(owner).length : undefined
    if (Array.isArray(owner)) return readProperty.call(this, owner, key)
    if (owner instanceof Drop)
      return LOOP_PROPERTY.test(String(key)) ? readProperty.call(this, owner, key) : undefined
    return isMap(owner) && Object.hasOwn(owner, key) ? owner[key] : undefined
  }
}

/** Liquid skips what it does not understand, such as the end of `list[i + 1]` or of `{{ a, b }}`. */
function refuseSkippedText(): void {
  const { readTo, readFilteredValue } = Tokenizer.prototype
  Tokenizer.prototype.readTo = function (this: Tokenizer, end) {
    const begin = this.p
    const found = readTo.call(this, end)
    const skipped = this.input.slice(begin, this.p).trim()
    if ([']', ',', 'or'].includes(end) && skipped !== '' && skipped !== end)
      syntaxError('unexpected text after a value', this, begin)
    return found
  }
  Tokenizer.prototype.readFilteredValue = function (this: Tokenizer) {
    const token = readFilteredValue.call(this)
    if (!this.end() && !VALUE_LISTS.has(this)) syntaxError('unexpected text after a value', this)
    return token
  }
}

/** In `unless` and `case`, Liquid ignores the condition of `else if`, and every branch after `else`. */
function refuseSkippedBranches(): void {
  const afterElse = new WeakSet<object>()
  const stream = ParseStream.prototype as unknown as { trigger(event: string, token?: TagToken): boolean }
  const { trigger } = stream
  stream.trigger = function (event, token) {
    if (token !== undefined && /^tag:(?:else|elsif|when)$/.test(event)) {
      if (afterElse.has(this)) syntaxError('a branch follows else', token.tokenizer)
      if (event === 'tag:else' && token.args.trim() !== '')
        syntaxError('else takes no condition. Use elsif', token.tokenizer)
      if (event === 'tag:else') afterElse.add(this)
    }
    return trigger.call(this, event, token)
  }
}

function checkNumbers(): void {
  const { readNumber, readGroupOrRange } = Tokenizer.prototype
  Tokenizer.prototype.readNumber = function (this: Tokenizer) {
    const token = readNumber.call(this)
    if (token !== undefined && (!isExact(token.content) || /^[+-]?0\d/.test(token.getText())))
      syntaxError('a number would lose digits. Put it in quotes', this, token.begin)
    return token
  }
  Tokenizer.prototype.readGroupOrRange = function (this: Tokenizer) {
    const token = readGroupOrRange.call(this)
    const bound = (value: unknown): number => readAs(INTEGER, value, 'a range')
    if (TypeGuards.isRangeToken(token))
      Object.assign(token, { lhs: checkedToken(token.lhs, bound), rhs: checkedToken(token.rhs, bound) })
    return token
  }
}

function syntaxError(why: string, tokenizer?: Tokenizer, at?: number): never {
  const originalError = new TemplateValueError(`syntax error: ${why}`)
  throw tokenizer === undefined ? originalError : Object.assign(tokenizer.error(why, at), { originalError })
}
