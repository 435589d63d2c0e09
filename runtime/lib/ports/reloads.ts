/** What a running program reads anew when its operator asks for it, with SIGHUP. */
export interface Reloads {
  /**
   * `reread` takes up what the files hold now, and answers whether that is new. For a bad file it throws an error that
   * names the file, and changes nothing. `what` is for the log: `the certificate of REST`. Answers how to stop.
   */
  add(what: string, reread: () => boolean | Promise<boolean>): () => void
}
