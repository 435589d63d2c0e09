import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Program } from './program.ts'

/** Lines that a story keeps; of a longer run the last ones. */
const STORY_LINES_MAX = 20_000

export interface StoryLine {
  readonly atMs: number
  readonly who: string
  /** In the past tense: several may have done it together. */
  readonly what: string
  /** `turn`: a turn of events, which nothing told before or after it moves past. `log`: what a program logged. */
  readonly kind?: 'turn' | 'log'
}

/** What a person needs in order to follow a run: who did what when. Not every message. */
export class Story {
  #lines: StoryLine[] = []

  tell(line: StoryLine): void {
    this.#lines.push(line)
    if (this.#lines.length > STORY_LINES_MAX * 2) this.#lines = this.#lines.slice(-STORY_LINES_MAX)
  }

  get lines(): readonly StoryLine[] {
    return this.#lines
  }
}

/** What a program warns of belongs to the story; the rest would hide it. */
export function createStoryLogger(program: Pick<Program, 'name' | 'machine' | 'isAlive'>): Logger {
  const { world } = program.machine
  const tell = (level: string) => (fields: object, message: string) => {
    if (program.isAlive) world.tell(program.name, `${level}: ${message}${textOf(fields)}`, 'log')
  }
  const logger: Logger = {
    debug() {},
    info: fields => program.isAlive && world.onInfo(program, fields),
    warn: tell('warned'),
    error: tell('failed'),
    child: () => logger,
  }
  return logger
}

function textOf(fields: object): string {
  const texts = Object.entries(fields).map(([name, value]) => `${name}=${valueText(value)}`)
  return texts.length === 0 ? '' : ` (${texts.join(' ')})`
}

function valueText(value: unknown): string {
  if (value instanceof Error)
    return 'code' in value ? `${String(value.code)}: ${value.message}` : value.message
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? 'undefined')
}
