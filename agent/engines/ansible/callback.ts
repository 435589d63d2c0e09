import { tryParseJson } from '../engine.ts'
import { TASK_RULES } from './task-rules.ts'

/** One task on one host. */
export interface TaskOnHost {
  /** For example, `web1: Install nginx`. */
  readonly address: string
  /** Distinguishes tasks with the same name. */
  readonly id: string
}

/** Why check mode cannot determine whether a task is destructive. */
export interface Risk {
  readonly reason: string
  /** Identifies the task across operations. A risk without a fingerprint needs approval every time. */
  readonly fingerprint?: string
}

/** A task that the apply will run, or may run. */
export interface PlannedTask extends TaskOnHost {
  /** `unchecked` means that check mode could not determine whether the task changes anything. */
  readonly is: 'changed' | 'unchecked'
  readonly loss: 'replace' | 'destroy' | null
  readonly why: string | null
  readonly risk?: Risk | null
  /** The task's error in check mode, if it may depend on the effect of an earlier task. */
  readonly error?: string | null
}

/** One output line of the callback plugin. */
export type CallbackEvent =
  | ({ readonly is: 'begun' | 'ok' | 'skipped' } & TaskOnHost)
  | PlannedTask
  /** Free text from a task: a diff or a `debug` message. */
  | { readonly is: 'words'; readonly text: string }
  | ({
      readonly is: 'failed'
      readonly summary: string
      readonly detail?: string
      /** `FILE:LINE` */
      readonly at?: string
    } & Partial<TaskOnHost>)
  | { readonly is: 'ended' }

export function parseCallbackEvent(line: string): CallbackEvent | undefined {
  return line.startsWith('{"is":') ? (tryParseJson(line) as CallbackEvent | undefined) : undefined
}

/**
 * The callback plugin that reports Ansible's progress, because ansible-core has no machine-readable output. It is a
 * string so that the single-file binary includes it. Ansible empties the results of `no_log` tasks before the plugin
 * sees them.
 *
 * It appends the address of each destructive or risky task to the file `KONOR_LOSSES`. After a successful run, it
 * writes the outputs and the fields of the JSON file `KONOR_ORDER` to the file `KONOR_RESULT`. It never prints outputs
 * to stdout.
 */
export const CALLBACK = String.raw`
import functools, hashlib, json, os, re, shlex, sys
from ansible import context
from ansible.executor.stats import AggregateStats
from ansible.parsing.ajson import AnsibleJSONEncoder
from ansible.plugins.callback import CallbackBase

${TASK_RULES}

HIDDEN = 'output hidden because the task has no_log'

# Since ansible-core 2.19 each worker starts a session of its own, and its task would go on after a kill. A process
# group serves Ansible as well, and stays in the session that the runner ends. Workers are forks of this process.
os.setsid = os.setpgrp


def guarded(method):
    """Ansible only warns of a callback that throws, and the plan would lack a change."""
    @functools.wraps(method)
    def call(self, *args, **named):
        try:
            method(self, *args, **named)
        except Exception as error:
            self.fail('cannot read a task result: %s in %s' % (type(error).__name__, method.__name__))
    return call


def seen(host, task):
    return dict(address='%s: %s' % (host.get_name(), task.get_name()), id=host.get_name() + task._uuid)


def parts_of(result):
    """The result of each turn of a loop, or the one result."""
    turns = result._result.get('results')
    is_loop = (result._task.loop or result._task.loop_with) and isinstance(turns, list)
    return [turn for turn in turns if isinstance(turn, dict)] if is_loop else [result._result]


def skip_gap_of(task, part):
    """Why check mode skipped a task that the apply will run. None if the apply will skip it too."""
    if not task.check_mode:
        return None
    has_mode_condition = 'ansible_check_mode' in str(task.when) and 'msg' not in part
    if 'censored' in part:
        is_unsupported = not task.when or module_of(task) in COMMANDS
    elif 'skip_reason' in part or 'skipped_reason' in part:
        is_unsupported = False
    else:
        is_unsupported = module_of(task) == 'raw' or re.search('check.mode', str(part.get('msg')), re.I)
    return 'unsupported' if is_unsupported else 'condition' if has_mode_condition else None


def hides_change(task, args, part):
    """Whether changed_when may have hidden a command or a removal that the apply will run."""
    if part.get('changed') or not task.check_mode or not as_list(task.changed_when):
        return False
    if module_of(task) in COMMANDS:
        return 'censored' in part or 'would have run' in str(part.get('msg'))
    is_already_absent = module_of(task) == 'file' and 'censored' not in part and not part.get('diff')
    return bool(loss_of(task, [args])) and not is_already_absent


def turn_of(result, status):
    """One run of a module. The task of a loop item has that item's arguments, even with no_log."""
    part = result._result
    args = {**result._task.args, **part.get('invocation', {}).get('module_args', {})}
    is_skipped = status == 'skipped' or part.get('skipped')
    gap = 'failed' if status == 'failed' else skip_gap_of(result._task, part) if is_skipped else None
    if status == 'ok' and not is_skipped and hides_change(result._task, args, part):
        gap = 'unsupported'
    return dict(args=args, gap=gap, is_changed=bool(part.get('changed')))


def tasks_in(blocks):
    for one in blocks:
        yield from tasks_in(one.block) if hasattr(one, 'block') else [one]


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = 'stdout'
    CALLBACK_NAME = 'konor'

    def __init__(self):
        super().__init__()
        self.has_failed = False
        self.play = None
        self.plain = AggregateStats()
        self.is_check = bool(context.CLIARGS.get('check'))
        # Tasks before rendering by UUID, and the finished items of running loops by task ID.
        self.written = {}
        self.turns = {}
        # Whether the check has passed a task whose effect exists only after the apply.
        self.has_pending_effect = False
        # Patterns that match the variables whose values are known only during the apply.
        self.unknown_variables = set()
        self.unchecked_modules = set()
        self.planned_handlers = set()
        self.temporary_paths = set()
        # The tasks whose failure the check passes over although their author did not ask for that.
        self.tolerated = set()
        self.has_passed_failure = False

    def say(self, what, **fields):
        sys.stdout.write(json.dumps({'is': what, **fields}, separators=(',', ':'), default=str) + '\n')
        sys.stdout.flush()

    def fail(self, summary, **fields):
        self.has_failed = True
        self.say('failed', summary=summary, **fields)

    def trouble(self, result):
        parts = [part for part in parts_of(result) if part.get('failed') or part.get('unreachable')]
        part = (parts or [result._result])[0]
        summary = HIDDEN if 'censored' in part else str(part.get('msg') or 'task failed')
        # Older versions go on to quote the playbook, whose lines may hold a secret.
        summary = summary.split('The error appears to be in')[0].strip()
        detail = part.get('stderr') or part.get('module_stderr') or part.get('stdout') or ''
        return dict(seen(result._host, result._task), summary=summary, detail=str(detail), at=result._task.get_path())

    def uses_unknown(self, task):
        text = str([task.args, task.when, task.loop, task.vars])
        return any(re.search(pattern, text) for pattern in self.unknown_variables)

    def mark_unknown(self, names, suffix=r'\b'):
        self.unknown_variables.update(r'(?<![\w/-])' + re.escape(str(name)) + suffix for name in names)

    def gap_of(self, written, turns, status):
        """Why the check's result does not predict the apply. None if it does."""
        gaps = [turn['gap'] for turn in turns if turn['gap'] and (turn['gap'] != 'failed' or self.has_pending_effect)]
        if gaps:
            return 'failed' if 'failed' in gaps else gaps[0]
        is_included = module_of(written) in INCLUDES and status == 'ok'
        return 'dependent' if not is_included and self.uses_unknown(written) else None

    def ended(self, result, status):
        host, task = result._host, result._task
        about = seen(host, task)
        written = self.written.get(task._uuid, task)
        turns = self.turns.pop(about['id'], None) or [turn_of(result, status)]
        is_changed = bool(result._result.get('changed'))
        gap = self.gap_of(written, turns, status) if self.is_check else None
        if self.is_check:
            self.track(written, is_changed, gap)
        if not is_changed and (not gap or gap != 'failed' and module_of(task) in HARMLESS):
            return self.say('skipped' if status == 'skipped' else 'ok', **about)
        acting = [turn for turn in turns if gap == 'dependent' or turn['gap'] or turn['is_changed']] or turns
        error = self.trouble(result)['summary'] if gap == 'failed' else None
        is_certain = is_changed and gap != 'dependent'
        self.plan_task(host, written, [turn['args'] for turn in acting], gap, is_certain, about, error)
        if gap and not is_changed:
            self.plan_handlers(host, task)

    def plan_handlers(self, host, task):
        """Check mode runs no handler for a task that it did not see change."""
        for handler in tasks_in(self.play.handlers):
            about = seen(host, handler)
            names = {handler.name, handler.get_name(), *as_list(handler.listen)}
            is_notified = not names.isdisjoint(as_list(task.notify))
            if is_notified and about['id'] not in self.planned_handlers:
                self.planned_handlers.add(about['id'])
                self.plan_task(host, handler, [handler.args], 'dependent', False, about, None)

    def track(self, written, is_changed, gap):
        module, registered = module_of(written), as_list(written.register)
        if module == 'tempfile':
            self.temporary_paths.update('{{%s.path}}' % name for name in registered)
        if gap:
            self.unchecked_modules.add(module)
            self.mark_unknown([*registered, *(written.args if module == 'set_fact' else [])])
        elif is_changed and module in COMMANDS and written.check_mode:
            self.mark_unknown(registered, r'\W+(std|rc)')
        if is_changed or gap and module not in HARMLESS:
            self.has_pending_effect = True

    def plan_task(self, host, written, all_args, gap, is_certain, about, error):
        path = str(written.args.get('path')).replace(' ', '')
        is_temporary = module_of(written) == 'file' and path in self.temporary_paths
        loss = None if is_temporary else loss_of(written, all_args)
        risk = risk_of(host, written, all_args, gap) if self.is_check and not loss else None
        why = written.vars.get('konor_why')
        self.say('changed' if is_certain else 'unchecked', loss=loss, why=why, risk=risk, error=error, **about)
        if loss or risk:
            with open(os.environ['KONOR_LOSSES'], 'a', encoding='utf-8') as losses:
                losses.write(' '.join(about['address'].split()) + (' (%s)\n' % risk['reason'] if risk else '\n'))

    def add_turn(self, result, status):
        self.turns.setdefault(seen(result._host, result._task)['id'], []).append(turn_of(result, status))

    @guarded
    def v2_playbook_on_play_start(self, play):
        self.play = play

    @guarded
    def v2_playbook_on_no_hosts_matched(self):
        name = self.play.get_name()
        if self.unchecked_modules.isdisjoint(('add_host', 'group_by')):
            return self.fail('no hosts matched the play "%s"' % name)
        self.unchecked_modules.add('include')
        risk = dict(reason='its hosts are known only during the apply')
        self.say('unchecked', loss=None, why=None, risk=risk, address='play: ' + name, id=name)

    @guarded
    def v2_runner_on_start(self, host, task):
        self.written[task._uuid] = task
        # A task may fail only because check mode did not make an earlier change. The check goes on, so that the plan
        # has the later tasks. Ansible starts the worker for the task after this call.
        if self.has_pending_effect and task.ignore_errors is not True:
            self.tolerated.add(task._uuid)
            task.ignore_errors = True
        # The failed task may be a guard, so no later task may really run.
        if self.has_passed_failure:
            task.check_mode = True
        if module_of(task) not in HARMLESS:
            self.say('begun', **seen(host, task))

    @guarded
    def v2_runner_item_on_ok(self, result):
        self.add_turn(result, 'ok')

    @guarded
    def v2_runner_item_on_skipped(self, result):
        self.add_turn(result, 'skipped')

    @guarded
    def v2_runner_item_on_failed(self, result):
        self.add_turn(result, 'failed')

    @guarded
    def v2_runner_on_ok(self, result):
        self.ended(result, 'ok')
        self._handle_warnings(result._result)
        for part in parts_of(result):
            if 'censored' in part or part.get('skipped'):
                continue
            if part.get('diff') and result._task.diff:
                self.say('words', text=self._get_diff(part['diff']))
            if module_of(result._task) == 'debug' and part.get('msg'):
                self.say('words', text=str(part['msg']))
            stats = part.get('ansible_stats')
            if stats and not stats.get('per_host'):
                note = self.plain.update_custom_stats if stats.get('aggregate') else self.plain.set_custom_stats
                for name, value in stats['data'].items():
                    note(name, value)

    @guarded
    def v2_runner_on_skipped(self, result):
        self.ended(result, 'skipped')

    @guarded
    def v2_runner_on_failed(self, result, ignore_errors=False):
        # A rescue may follow, so only the sums at the end tell whether the run has failed.
        if ignore_errors:
            self.has_passed_failure |= result._task._uuid in self.tolerated
            self.ended(result, 'failed')
        else:
            self.turns.pop(seen(result._host, result._task)['id'], None)
            self.say('failed', **self.trouble(result))

    @guarded
    def v2_runner_on_unreachable(self, result):
        trouble = self.trouble(result)
        self.fail('host unreachable: ' + trouble.pop('summary'), **trouble)

    @guarded
    def keep(self, stats):
        # An output is plain only if the tasks without no_log account for all of its value.
        plain = self.plain.custom.get('_run', {})
        outputs = {
            name: dict(value=value, isSensitive=name not in plain or plain[name] != value)
            for name, value in stats.custom.get('_run', {}).items()
        }
        with open(os.environ['KONOR_ORDER']) as file:
            kept = dict(json.load(file), outputs=outputs)
        if not self.unchecked_modules.isdisjoint(INCLUDES + ('set_stats',)):
            kept['mayLackOutputs'] = True
        target = os.environ['KONOR_RESULT']
        with open(os.open(target + '.new', os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), 'w') as file:
            file.write(json.dumps(kept, cls=AnsibleJSONEncoder, vault_to_text=True))
            file.flush()
            os.fsync(file.fileno())
        os.replace(target + '.new', target)

    def v2_playbook_on_stats(self, stats):
        if not self.has_failed and not any(stats.failures.values()):
            self.keep(stats)
        self.say('ended')
        # Ansible exits with code 0 when no host matched, or when it ignores an unreachable host.
        if self.has_failed:
            sys.exit(2)
`
