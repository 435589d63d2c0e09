/**
 * The part of AVA's `t` that the kit uses for cleanup. AVA runs teardowns in LIFO order, so a program exits before its
 * directory is removed.
 */
export interface TeardownContext {
  teardown(fn: () => void | Promise<void>): void
}
