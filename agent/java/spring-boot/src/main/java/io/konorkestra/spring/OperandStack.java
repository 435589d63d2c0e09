package io.konorkestra.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/** Follows the stack and the variables through a method in one forward pass. A long or a double takes two slots. */
abstract class OperandStack extends MethodVisitor implements Opcodes {
  private record Frame(List<Operand> stack, Map<Integer, Operand> locals) {}

  /** The slots that each instruction from I2L to DCMPG pops and pushes. */
  private static final String CONVERSION_POPS = "11122211122211142244";
  private static final String CONVERSION_PUSHES = "21211212212111111111";

  final Map<Integer, Operand> locals = new HashMap<>();
  /** Whether the last instruction continues with the next one. */
  private boolean isReachable = true;
  private final List<Operand> stack = new ArrayList<>();
  private final Map<Label, Frame> targets = new HashMap<>();

  OperandStack() {
    super(SpringAsmInfo.ASM_VERSION);
  }

  abstract void onReturn(Operand value);

  abstract void onArrayStore(Operand array, Operand value);

  void push(Operand value, int slots) {
    for (int slot = 0; slot < slots; slot++) stack.add(value);
  }

  List<Operand> pop(int slots) {
    List<Operand> top = stack.subList(Math.max(0, stack.size() - slots), stack.size());
    List<Operand> values = new ArrayList<>(top);
    top.clear();
    for (Operand value : values) value.uses++;
    while (values.size() < slots) values.add(0, new Operand());
    return values;
  }

  List<Operand> popArguments(String descriptor, boolean hasReceiver) {
    List<Operand> arguments = new ArrayList<>();
    Type[] types = Type.getArgumentTypes(descriptor);
    for (int index = types.length - 1; index >= 0; index--) arguments.add(0, pop(types[index].getSize()).get(0));
    if (hasReceiver) arguments.add(0, pop(1).get(0));
    return arguments;
  }

  /** Returns null if the stack is empty. */
  Operand top() {
    return stack.isEmpty() ? null : stack.getLast();
  }

  void jump(Label target, boolean isAlways) {
    join(target, new Frame(new ArrayList<>(stack), new HashMap<>(locals)));
    if (isAlways) isReachable = false;
  }

  private void join(Label target, Frame frame) {
    Frame known = targets.putIfAbsent(target, frame);
    if (known == null) return;
    frame.locals().forEach((index, value) -> known.locals().merge(index, value, Operand::either));
    for (int slot = 0; slot < Math.min(frame.stack().size(), known.stack().size()); slot++)
      known.stack().set(slot, Operand.either(known.stack().get(slot), frame.stack().get(slot)));
  }

  @Override
  public void visitLabel(Label label) {
    if (targets.containsKey(label)) {
      if (isReachable) jump(label, false);
      Frame frame = targets.remove(label);
      stack.clear();
      stack.addAll(frame.stack());
      locals.clear();
      locals.putAll(frame.locals());
    } else if (!isReachable) stack.clear(); // An exception handler starts here.
    isReachable = true;
  }

  @Override
  public void visitInsn(int opcode) {
    // Arithmetic instructions alternate between the narrow and the wide types.
    int size = 1 + opcode % 2;
    if (opcode == NOP) return;
    if (opcode <= DCONST_1) compute(0, opcode == LCONST_0 || opcode == LCONST_1 || opcode >= DCONST_0 ? 2 : 1);
    else if (opcode <= SALOAD) compute(2, opcode == LALOAD || opcode == DALOAD ? 2 : 1);
    else if (opcode <= SASTORE) {
      List<Operand> operands = pop(opcode == LASTORE || opcode == DASTORE ? 4 : 3);
      onArrayStore(operands.get(0), operands.get(2));
    } else if (opcode <= POP2) pop(opcode - POP + 1);
    else if (opcode <= DUP2_X2) {
      List<Operand> copied = pop((opcode - DUP) / 3 + 1);
      List<Operand> skipped = pop((opcode - DUP) % 3);
      List.of(copied, skipped, copied).forEach(stack::addAll);
    } else if (opcode == SWAP) List.of(pop(1), pop(1)).forEach(stack::addAll);
    else if (opcode <= DREM) compute(2 * size, size);
    else if (opcode <= DNEG) compute(size, size);
    else if (opcode <= LUSHR) compute(size + 1, size);
    else if (opcode <= LXOR) compute(2 * size, size);
    else if (opcode <= DCMPG) compute(CONVERSION_POPS.charAt(opcode - I2L) - '0', CONVERSION_PUSHES.charAt(opcode - I2L) - '0');
    else if (opcode <= RETURN || opcode == ATHROW) {
      if (opcode < RETURN) onReturn(pop(1).get(0));
      isReachable = false;
    } else compute(1, opcode == ARRAYLENGTH ? 1 : 0);
  }

  @Override
  public void visitIntInsn(int opcode, int operand) {
    compute(opcode == NEWARRAY ? 1 : 0, 1);
  }

  @Override
  public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
    compute(dimensions, 1);
  }

  @Override
  public void visitLdcInsn(Object constant) {
    compute(0, constant instanceof Long || constant instanceof Double ? 2 : 1);
    if (constant instanceof String text) top().text = text;
  }

  @Override
  public void visitVarInsn(int opcode, int index) {
    int size = opcode == LLOAD || opcode == DLOAD || opcode == LSTORE || opcode == DSTORE ? 2 : 1;
    if (opcode <= ALOAD) push(locals.computeIfAbsent(index, absent -> new Operand()), size);
    else locals.put(index, pop(size).get(0));
    if (opcode == ASTORE) locals.get(index).uses--;
  }

  @Override
  public void visitEnd() {
    locals.clear();
    targets.clear();
  }

  void compute(int pops, int pushes) {
    push(Operand.of(pop(pops)), pushes);
  }
}
