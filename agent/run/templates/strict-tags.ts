import {
  type Context,
  type Emitter,
  evalToken,
  type Liquid,
  type Tag,
  type TagToken,
  type Token,
  type Tokenizer,
  TokenKind,
  toValue,
  toValueSync,
} from 'liquidjs'
import type * as tags from 'liquidjs'
import { isMap } from '../../../actors/domain/is-map.ts'
import { isEqual, isTrue } from './comparisons.ts'
import { TemplateValueError } from './quoting-filters.ts'
import { COUNT, either, LIST, MAP, readAs } from './value-types.ts'

/** The tokenizers of tags whose arguments are several values. */
export const VALUE_LISTS = new WeakSet<Tokenizer>()

/** The arguments of these tags are free text or other tags. */
const FREE_FORM = new Set(['raw', 'comment', 'liquid', '#'])

const keep = (): void => undefined

/** Every other available tag, with its correction. `include`, `render`, `layout` and `block` read files. */
const CORRECTIONS: Readonly<Record<string, (tag: never) => void>> = {
  assign: keep,
  capture: keep,
  echo: keep,
  increment: keep,
  decrement: keep,
  break: keep,
  continue: keep,
  if: checkConditions,
  unless: checkConditions,
  for: (tag: tags.ForTag) => checkLoop(tag, tag.hash, ['limit', 'offset', 'reversed']),
  tablerow: (tag: tags.TablerowTag) => checkLoop(tag, tag.args, ['limit', 'offset', 'cols']),
  case: compareStrictly,
  cycle: printEveryValue,
}

/** Replaces the tags of `liquid` by ones that check their arguments, and removes all others. */
export function makeTagsStrict(liquid: Liquid): void {
  for (const [name, TagClass] of Object.entries(liquid.tags)) {
    const correct = CORRECTIONS[name] as ((tag: Tag) => void) | undefined
    if (FREE_FORM.has(name)) continue
    if (correct === undefined) delete liquid.tags[name]
    else
      liquid.tags[name] = new Proxy(TagClass, {
        construct(_, inputs: ConstructorParameters<typeof TagClass>) {
          const { tokenizer }: TagToken = inputs[0]
          if (name === 'cycle') VALUE_LISTS.add(tokenizer)
          const tag = new TagClass(...inputs)
          if (tokenizer.remaining().trim() !== '')
            throw new TemplateValueError(
              `syntax error: unexpected text in the tag ${name}. To use a filter, assign its result first`,
            )
          correct(tag)
          return tag
        },
      })
  }
}

/** Returns a token whose value is that of `token`, passed through `check`. */
export function checkedToken<Checked extends Token>(
  token: Checked,
  check: (value: unknown) => unknown,
): Checked {
  const evaluate = (context: Context): unknown => check(toValueSync(evalToken(token, context)))
  const getText = (): string => token.getText()
  return { kind: TokenKind.FilteredValue, initial: { evaluate }, filters: [], getText } as unknown as Checked
}

function checkConditions({ branches }: tags.IfTag | tags.UnlessTag): void {
  for (const { value: condition } of branches) {
    const evaluate = condition.value.bind(condition)
    Object.assign(condition, { value: (context: Context) => isTrue(toValueSync(evaluate(context))) })
  }
}

function checkLoop(tag: tags.ForTag | tags.TablerowTag, { hash }: tags.Hash, known: readonly string[]): void {
  const subject = `the tag ${tag.name}`
  tag.collection = checkedToken(tag.collection, value => readAs(either(LIST, MAP), value, subject))
  for (const [name, token] of Object.entries(hash)) {
    if (!known.includes(name) || (token === undefined) !== (name === 'reversed')) {
      const forms = known.map(option => (option === 'reversed' ? option : `${option}: N`))
      throw new TemplateValueError(`syntax error: ${subject} takes only ${forms.join(', ')}`)
    }
    if (token === undefined) continue
    // Before the first loop, Liquid evaluates `offset: continue` to an empty map.
    const isContinued = token.getText() === 'continue'
    hash[name] = checkedToken(token, value =>
      isContinued && isMap(value) ? 0 : readAs(COUNT, value, `${name} in ${subject}`),
    )
  }
}

/** Makes `when` compare as `==` does. As in Liquid, every matching branch is rendered. */
function compareStrictly(tag: tags.CaseTag): void {
  tag.render = function* (context: Context, emitter: Emitter) {
    const value: unknown = toValue(toValueSync(tag.value.value(context)))
    const matching = tag.branches.filter(({ values }) =>
      values.some(token => isEqual(value, toValueSync(evalToken(token, context)))),
    )
    const bodies = matching.length === 0 ? tag.elseTemplates : matching.flatMap(branch => branch.templates)
    yield tag.liquid.renderer.renderTemplates(bodies, context, emitter)
  }
}

/** Liquid's `cycle` prints nothing for 0 and false. */
function printEveryValue(tag: tags.CycleTag): void {
  const render = tag.render.bind(tag)
  tag.render = function* (context: Context, emitter: Emitter) {
    emitter.write(yield render(context, emitter))
  }
}
