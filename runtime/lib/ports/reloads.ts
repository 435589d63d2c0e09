/** The registry of files that a running server reloads on SIGHUP. */
export interface Reloads {
  /**
   * Registers a reload and returns a function that unregisters it. `reread` loads the current files and returns
   * whether they changed. For an invalid file, it throws an error that names the file, and changes nothing. `what`
   * labels the log lines, such as `the certificate of REST`.
   */
  add(what: string, reread: () => boolean | Promise<boolean>): () => void
}
