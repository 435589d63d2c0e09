/**
 * The part of the callback plugin that decides whether a task is destructive. The functions are pure, except one that
 * reads the file of a `script` task. `args` are the arguments of one loop item. Ansible has rendered them, unless the
 * task's condition skipped it or it failed before it ran.
 */
export const TASK_RULES = String.raw`
COMMANDS = ('command', 'shell', 'raw', 'script', 'expect', 'win_command', 'win_shell')
INCLUDES = ('include', 'include_role', 'include_tasks')
HARMLESS = ('assert', 'debug', 'fail', 'gather_facts', 'set_fact', 'set_stats', 'setup', 'slurp', 'stat')
# These modules may have no check mode, and delete nothing.
SAFE = ('async_status', 'fetch', 'meta', 'pause', 'ping', 'tempfile', 'unarchive', 'wait_for', 'wait_for_connection')
REMOVED_STATE = re.compile(r'absent|delete|destroy|purge|remove|terminate|uninstall', re.I)
# Options with which a module deletes or recreates something although its state is not absent.
DELETING_OPTIONS = dict(
    docker_compose='remove_volumes', docker_prune='volumes', filesystem='force', lvg='force', lvol='force',
    s3_sync='delete', synchronize='delete')
DELETING_WORDS = (
    '(?<!--)rm rmdir rmtree unlink shred dd mkfs wipefs lvremove vgremove userdel drop dropdb dropuser truncate '
    'flushall flushdb delete destroy erase prune purge remove reset uninstall wipe')
DELETING_WORD = re.compile(r'(?<![a-z0-9])(%s)(?![a-z0-9])' % '|'.join(DELETING_WORDS.split()), re.I)


def module_of(task):
    return task.action.split('.')[-1]


def as_list(value):
    """Ansible turns a single value into a list only when it runs the task."""
    return [] if value is None else list(value) if isinstance(value, (list, dict)) else [value]


def is_true(value):
    return str(value).lower() in ('1', 'true', 'yes', 'on')


def is_removal(task, args):
    if module_of(task) in ('uri', 'win_uri'):
        return str(args.get('method')).upper() == 'DELETE'
    state = str(args.get('state'))
    return '{' not in state and bool(REMOVED_STATE.match(state))


def loss_of(task, all_args):
    tagged = [loss for loss in ('destroy', 'replace') if 'konor_' + loss in task.tags]
    if tagged or 'konor_safe' in task.tags:
        return tagged[0] if tagged else None
    return 'destroy' if any(is_removal(task, args) for args in all_args) else None


def command_of(task, args):
    """The command line or the SQL that a task runs."""
    names = ('_raw_params', 'cmd', 'argv', 'command', 'stdin') if module_of(task) in COMMANDS else ('query',)
    return ' '.join(str(args[name]) for name in names if args.get(name))


def script_of(task, args):
    """The text of the file that a script task runs. Empty if its name is not known."""
    try:
        name = shlex.split(command_of(task, args))[0]
        with open(task.get_loader().path_dwim_relative_stack(task.get_search_path(), 'files', name), 'rb') as script:
            return script.read().decode(errors='replace')
    except Exception:
        return ''


def danger_of(task, args):
    """Why the arguments suggest that the task deletes something. It quotes no value, since that may be a secret."""
    module = module_of(task)
    word = DELETING_WORD.search(command_of(task, args))
    if word:
        return 'its command contains "%s"' % word.group(0).lower()
    option = DELETING_OPTIONS.get(module)
    if is_true(args.get(option)):
        return 'it sets the option "%s"' % option
    is_unrendered = '{' in str(args.get('state')) or '_variable_params' in args or '{' in str(args.get('_raw_params'))
    if is_unrendered and module not in COMMANDS + INCLUDES:
        return 'its arguments are known only during the apply'
    return None


def is_declared_safe(task, args):
    """Whether the module or the task's author declares that the task only reads or creates."""
    if module_of(task) in ('uri', 'win_uri'):
        return str(args.get('method', 'GET')).upper() in ('GET', 'HEAD')
    is_read_only = [str(one).lower() for one in as_list(task.changed_when)] in (['false'], ['no'])
    return module_of(task) in SAFE or is_read_only or bool(args.get('creates'))


def fingerprint_of(host, written, all_args):
    """Identifies a task as it is written, so that other values in an order do not make it a new task."""
    is_one_expression = re.fullmatch(r'\s*{{[^}]*}}\s*', command_of(written, written.args))
    commands = [command_of(written, args) for args in all_args if is_one_expression]
    scripts = [script_of(written, args) for args in all_args if module_of(written) == 'script']
    identity = [host.get_name(), module_of(written), written.args, written.loop, commands, scripts]
    return hashlib.sha256(json.dumps(identity, default=str).encode()).hexdigest()[:32]


def risk_of(host, written, all_args, gap):
    """Why a task may destroy something unseen, or None. A risk with a fingerprint needs approval only once."""
    module = module_of(written)
    if 'konor_safe' in written.tags:
        return None
    if module in INCLUDES:
        return dict(reason='check mode did not reach the tasks that it includes')
    for args in all_args:
        danger = danger_of(written, args)
        if danger:
            return dict(reason=danger)
    if gap == 'failed':
        reason = 'its check failed'
    elif all(is_declared_safe(written, args) for args in all_args):
        return None
    elif module in COMMANDS:
        reason = 'check mode does not run commands'
    elif gap == 'unsupported':
        reason = 'check mode does not run the module ' + module
    else:
        return None
    return dict(reason=reason, fingerprint=fingerprint_of(host, written, all_args))
`
