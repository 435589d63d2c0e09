import type { Page, PolicyView } from '../../../control/views.ts'
import { useList } from '../../app/list.ts'
import { Heading } from '../../parts/panel.tsx'
import { namesText } from '../../parts/words.ts'
import { AddMachine } from './add-machine.tsx'
import { NewGroup } from './new-group.tsx'
import { NewPolicy } from './new-policy.tsx'
import { NewSet } from './new-set.tsx'

/** In the order in which one needs them. */
const STEPS = [
  {
    step: 'config',
    title: 'Write down values',
    about: 'A ConfigSet holds keys and values at a path.',
    link: 'New ConfigSet',
    Form: NewSet,
  },
  {
    step: 'policy',
    title: 'Choose how changes go out',
    about: 'All at once, in waves, or to a canary first. The built-in policies work as they are.',
    link: 'New policy',
    Form: NewPolicy,
  },
  {
    step: 'group',
    title: 'Say who gets them',
    about: 'A group layers ConfigSets and rolls them out by a policy.',
    link: 'New group',
    Form: NewGroup,
  },
  {
    step: 'machine',
    title: 'Let a machine join',
    about: 'One line starts an agent there, and programs read their values from it.',
    link: 'Add a machine',
    Form: AddMachine,
  },
] as const

/** Enough to name some. */
const NAMED_MAX = 3

/** The way from an empty central to a machine that has its values, and how far this cluster is. */
export function BeginPage() {
  const there = {
    config: useList<{ readonly path: string }>('/config/', {}, NAMED_MAX).data,
    policy: useList<PolicyView>('/policies', {}, NAMED_MAX).data,
    group: useList<{ readonly name: string }>('/groups', {}, NAMED_MAX).data,
    machine: useList<{ readonly name: string }>('/nodes', {}, NAMED_MAX).data,
  }
  const next = STEPS.find(({ step }) => there[step]?.items.length === 0)
  return (
    <>
      <Heading title="Begin here" />
      <p class="lead-in">
        From nothing to a machine that has its configuration. You review each step before it is applied, and
        get it as YAML for Git.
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
              <p class="quiet">{thereText(there[step])}</p>
            </div>
            <a class="step-link" href={`/begin/${step}`} data-now>
              {link}
            </a>
          </li>
        ))}
      </ol>
      <p>
        For colleagues and pipelines, <a href="/keys">make an API key</a> each: the audit then names who did
        what.
      </p>
    </>
  )
}

function thereText(found: Page<{ readonly name: string } | { readonly path: string }> | undefined): string {
  if (found === undefined) return '…'
  if (found.items.length === 0) return 'None yet.'
  const names = namesText(found.items.map(one => ('path' in one ? one.path : one.name)))
  return `You have ${names}${found.next === null ? '' : ' and more'}.`
}

export function StepPage({ step }: { readonly step: string }) {
  const found = STEPS.find(one => one.step === step)
  if (found === undefined) return <Heading title="There is no such page" />
  return (
    <>
      <Heading title={found.link} aside={<a href="/begin">All first steps</a>} />
      <p class="lead-in">{found.about}</p>
      <found.Form />
    </>
  )
}
