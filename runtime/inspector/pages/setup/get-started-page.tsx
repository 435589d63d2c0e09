import { INSPECTOR_SECTIONS } from '../../../core/contract/inspector-sections.ts'
import type { Page, PolicyView } from '../../../core/contract/views.ts'
import { useList } from '../../app/list.ts'
import { Heading, Panel } from '../../parts/panel.tsx'
import { namesText } from '../../parts/format-text.ts'
import { AddMachine } from './add-machine.tsx'
import { NewGroup } from './new-group.tsx'
import { NewPolicy } from './new-policy.tsx'
import { NewSet } from './new-set.tsx'
import { StepLink } from '../../parts/links.tsx'

/** In the order in which a new user needs them. */
const STEPS = [
  {
    step: 'config',
    title: 'Create a ConfigSet',
    about: 'A ConfigSet stores keys and values at a path.',
    link: 'New ConfigSet',
    Form: NewSet,
  },
  {
    step: 'policy',
    title: 'Choose a rollout policy',
    about:
      'A policy rolls changes out all at once, in waves, or to canary nodes first. You can use a built-in policy.',
    link: 'New policy',
    Form: NewPolicy,
  },
  {
    step: 'group',
    title: 'Create a group',
    about: 'A group combines ConfigSets and rolls them out to its nodes with a policy.',
    link: 'New group',
    Form: NewGroup,
  },
  {
    step: 'machine',
    title: 'Add a node',
    about:
      'One command starts an agent on the node. Your processes read their configuration from that agent.',
    link: 'Add a node',
    Form: AddMachine,
  },
] as const

/** Number of existing resources named per step. */
const NAMED_MAX = 3

/** Guides a user from an empty central to a node that receives values, and shows this cluster's progress. */
export function GetStartedPage() {
  const existing = {
    config: useList<{ readonly path: string }>('/config/', {}, NAMED_MAX).data,
    policy: useList<PolicyView>('/policies', {}, NAMED_MAX).data,
    group: useList<{ readonly name: string }>('/groups', {}, NAMED_MAX).data,
    machine: useList<{ readonly name: string }>('/nodes', {}, NAMED_MAX).data,
  }
  const next = STEPS.find(({ step }) => existing[step]?.items.length === 0)
  return (
    <>
      <Heading title="Get started" />
      <p class="lead-in">
        Follow these steps to deliver configuration to your first node. You review each resource before you
        apply it, and you can copy its YAML to Git.
      </p>
      <ol class="first-steps">
        {STEPS.map(({ step, title, about, link }, at) => (
          <li key={step} aria-current={step === next?.step ? 'step' : undefined}>
            <span class="count" aria-hidden="true">
              {at + 1}
            </span>
            <div>
              <h2>{title}</h2>
              <p>{about}</p>
              <p class="quiet">{existingText(existing[step])}</p>
            </div>
            <StepLink href={`/begin/${step}`}>{link}</StepLink>
          </li>
        ))}
      </ol>
      <p>
        <a href="/keys">Create an API key</a> for each user and pipeline, so that the audit log shows who made
        each change.
      </p>
      <Panel title="Beyond configuration">
        <p class="quiet">The sidebar lists each of these pages once your cluster uses it.</p>
        <ul>
          {INSPECTOR_SECTIONS.map(
            one =>
              'onceUsed' in one && (
                <li key={one.path}>
                  <a href={one.path}>{one.title}</a> {one.onceUsed.about}.
                </li>
              ),
          )}
        </ul>
      </Panel>
    </>
  )
}

function existingText(
  found: Page<{ readonly name: string } | { readonly path: string }> | undefined,
): string {
  if (found === undefined) return '…'
  if (found.items.length === 0) return 'None yet.'
  const names = namesText(found.items.map(one => ('path' in one ? one.path : one.name)))
  return `You have ${names}${found.next === null ? '' : ' and more'}.`
}

export function StepPage({ step }: { readonly step: string }) {
  const found = STEPS.find(one => one.step === step)
  if (found === undefined) return <Heading title="Page not found" />
  return (
    <>
      <Heading title={found.link} aside={<a href="/begin">All steps</a>} />
      <p class="lead-in">{found.about}</p>
      <found.Form />
    </>
  )
}
