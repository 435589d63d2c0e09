/** Follows a printed `konor run` command that has no `--port`. */
export const PORT_HINT =
  "for a web service, add --port PORT to konor run, which then counts requests and holds them during a restart. Otherwise it counts only the requests in the service's output, and none on a terminal. Without --port or --health, a hang raises no alert"
