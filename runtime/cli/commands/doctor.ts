import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { DOCTOR_GROUPS_LENGTH_MAX, type DoctorView } from '../../core/contract/protection-views.ts'
import type { GroupView } from '../../core/contract/views.ts'
import { isMergeable } from '../../core/planner/resolve-bundle.ts'
import { groupRoute } from '../client/routes.ts'
import type { Session } from '../session.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'
import { outputWidth } from '../cli-io.ts'
import { renderDoctor } from '../output/render-doctor.ts'
import { configRoute } from '../resources/config-sets.ts'
import { ExitWith } from '../run-program.ts'

export function declareDoctor(program: CliCommand): void {
  program
    .command('doctor')
    .summary('check whether each group would stop a bad change')
    .description(
      'Check whether each group would stop a change that crashes its processes or fails the requests that they count. With names or `-o wide`, also print that evidence for each service. Without names, also check whether central is set up for production. A `fail` means that a change that breaks every request or every process would commit, or that no change can commit. The exit code is then 1. The command changes nothing, and shows only what you may read. It exits with code 5 if it had to skip a named group. With `-o name`, it lists the groups that cause exit code 1.',
    )
    .argument('[group...]', 'the only groups to check')
    .option('--strict', 'also exit with code 1 on a warning')
    .example('konor doctor', 'Check all groups and central')
    .example('konor doctor shop-staging shop-prod --strict', 'Check two groups in a pipeline')
    .next("apply each fix, or list a finding's code in the Group's `spec.acceptRisks`.")
    .run(async (session, names: readonly string[], { strict = false }: { readonly strict?: boolean }) => {
      const groups = names.map(name => name.replace(/^group\//, '')).join(',')
      if (groups.length > DOCTOR_GROUPS_LENGTH_MAX)
        throw usageError(
          `the group names have over ${DOCTOR_GROUPS_LENGTH_MAX} characters: omit them to check all groups`,
        )
      if (names.length > 0 && groups.split(',').includes('')) throw usageError('a group name is empty')
      const data = await session.client().get<DoctorView>('/api/v1/doctor', groups === '' ? {} : { groups })
      const failing = [
        ...data.groups.map(({ name, protection }) => ({ name: `group/${name}`, found: protection })),
        { name: 'central', found: data.central },
      ].filter(({ found }) => found.some(({ level }) => level === 'fail' || (strict && level === 'warn')))
      await session.print({
        data,
        names: failing.map(({ name }) => name),
        text: isWide =>
          renderDoctor(data, {
            io: session.io,
            isWide,
            width: outputWidth(),
            showsEvidence: names.length > 0,
          }),
      })
      if (failing.length > 0) throw new ExitWith(1)
      if (data.groups.length < new Set(groups.split(',').filter(Boolean)).size) throw new ExitWith(5)
      if (session.format === 'table') await suggestFirstChange(session, data)
    })
}

/** Only a new group gets the hint. It is optional, so a failed read does not fail the doctor. */
async function suggestFirstChange(session: Session, { groups: [first] }: DoctorView): Promise<void> {
  if (first === undefined) return
  const group = await session
    .client()
    .get<GroupView>(groupRoute(first.name))
    .catch(() => undefined)
  const [path] = group?.committed?.revision === 1 ? group.sets : []
  if (path === undefined) return
  const entries = await session
    .client()
    .list<{ readonly value: CborValue }>(configRoute(path))
    .catch(() => [])
  // `config set` cannot change one setting of a map: a dotted key would be a separate entry.
  session.io.note(
    entries.some(({ value }) => isMergeable(value))
      ? `next: edit a value in the manifest of ${path}, and run: konor apply -f FILE --wait`
      : `next: konor config set ${path} KEY=VALUE --wait`,
  )
}
