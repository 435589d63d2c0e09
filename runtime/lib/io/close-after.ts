/** Runs `work` with a resource, and closes the resource even if `work` fails. */
export async function closeAfter<Resource extends { close(): Promise<void> }, Result>(
  resource: Resource,
  work: (resource: Resource) => Promise<Result>,
): Promise<Result> {
  try {
    return await work(resource)
  } finally {
    await resource.close()
  }
}
