import { MAKE, PASSWORD, type TestModule } from '../modules.test.kit.ts'

/** Returns a playbook with one local play and these tasks. */
export function playbook(tasks: string, hosts = 'all'): string {
  return `- hosts: ${hosts}
  gather_facts: false
  vars:
    W: "{{ konor_with.world }}"
    size: "{{ konor_with.size | default('small') }}"
    note: "{{ konor_with.note | default('') }}"
    was: "{{ lookup('file', W + '/size', errors='ignore') or '' }}"
  tasks:
${tasks.replaceAll(/^/gm, '    ')}
`
}

export const ANSIBLE_MODULE: TestModule = {
  engine: 'ansible',
  files: {
    'db/inventory':
      'here ansible_connection=local ansible_python_interpreter="{{ ansible_playbook_python }}"\n',
    'db/make.sh': MAKE.replace('$PPID', '$ENGINE'),
    'db/apply.yml': playbook(`- name: old db
  shell: echo destroyed >>{{ W }}/effects; rm {{ W }}/size
  args: { removes: "{{ W }}/size" }
  when: was not in ['', size]
  tags: [konor_replace]
  vars: { konor_why: size cannot be changed in place }
- name: db
  shell: . ./make.sh; printf %s {{ note | quote }} >$W/note; echo {{ size | quote }} >$W/size
  args: { creates: "{{ W }}/size" }
  environment: { W: "{{ W }}", ENGINE: "{{ lookup('pipe', 'ps -o ppid= -p $PPID') }}" }
  register: made
- debug: { msg: "{{ made.stdout }}" }
  when: made is changed
- name: note
  copy: { dest: "{{ W }}/note", content: "{{ note }}" }
  when: made is not changed
- name: what was done by hand
  command: rm {{ W }}/tampered
  args: { removes: "{{ W }}/tampered" }
  when: (W + '/tampered') is exists
  tags: [konor_safe]
- set_stats: { data: { host: "{{ size }}.db.example" } }
- set_stats: { data: { password: ${PASSWORD} } }
  no_log: true`),
    'db/destroy.yml': playbook(`- name: db
  shell: echo destroyed >>{{ W }}/effects; rm {{ W }}/size`),
  },
}
