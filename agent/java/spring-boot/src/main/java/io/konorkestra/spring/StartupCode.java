package io.konorkestra.spring;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.util.ClassUtils;

/**
 * Finds the fields and getters that the application's own code reads while it creates singletons. It inspects bytecode,
 * because recording getter calls would require replacing the application's objects by proxies.
 */
final class StartupCode {
  private static final Pattern STARTUP_ANNOTATION = Pattern.compile(".*/(PostConstruct|Autowired|Inject|Resource);");
  private static final Pattern STARTUP_SIGNATURE = Pattern.compile("(<init>|afterPropertiesSet|afterSingletonsInstantiated)\\(.*"
      + "|run\\(\\[Ljava/lang/String;\\)V|.*/(ApplicationArguments|(ApplicationReady|ApplicationStarted|ContextRefreshed)Event);.*");

  /** The signature is a method's name and descriptor. */
  private record Call(String owner, String signature) {}

  private record ClassFile(String parent, Map<String, Body> methods) {}

  private final ConfigurableListableBeanFactory factory;
  private final Set<String> packages = new HashSet<>();
  private final Map<String, ClassFile> classes = new HashMap<>();
  private final Set<String> members = new HashSet<>();
  private final Set<String> storedTypes = new HashSet<>();
  /** The classes of the singletons that implement each interface, or extend each class. */
  private final Map<String, Set<String>> implementations = new HashMap<>();
  private final List<TypedRead> typedReads = new ArrayList<>();
  private boolean isIncomplete;

  StartupCode(ConfigurableListableBeanFactory factory) {
    this.factory = factory;
    for (String bean : factory.getBeanDefinitionNames()) {
      if (!(factory.getBeanDefinition(bean) instanceof AnnotatedBeanDefinition definition)) continue;
      String type = definition.getMetadata().getClassName();
      // Spring gives short names to main classes and scanned components, and full class names to imported ones.
      String parent = ClassUtils.getPackageName(type);
      if (definition.getFactoryMethodName() == null && (parent.isEmpty() || !bean.contains(type))) packages.add(parent);
    }
    Deque<Call> queue = new ArrayDeque<>();
    for (String bean : factory.getBeanDefinitionNames())
      // A prototype lives as long as the singleton that holds it.
      if (factory.containsSingleton(bean) || (factory.getMergedBeanDefinition(bean).isPrototype()
          && Stream.of(factory.getDependentBeans(bean)).anyMatch(factory::containsSingleton))) addEntryPoints(bean, queue);
    Set<Call> visited = new HashSet<>();
    while (!queue.isEmpty()) {
      Call call = queue.pop();
      if (!visited.add(call) || !isApplication(call.owner())) continue;
      ClassFile file = classes.computeIfAbsent(call.owner(), this::parse);
      Body body = file.methods().get(call.signature());
      for (String type : implementations.getOrDefault(call.owner(), Set.of())) queue.add(new Call(type, call.signature()));
      if (body == null) queue.add(new Call(file.parent(), call.signature()));
      else {
        members.addAll(body.members);
        storedTypes.addAll(body.storedTypes);
        // A method that catches exceptions may tolerate an invalid value.
        if (!body.catches) typedReads.addAll(body.typedReads);
        queue.addAll(body.calls);
      }
    }
  }

  /** Returns true if startup code reads the property, or if the code is unknown, as for the classes of a library. */
  boolean mayRead(Class<?> type, String property) {
    if (isIncomplete || !isApplication(type.getName())) return true;
    for (Class<?> owner = type; owner != null; owner = owner.getSuperclass())
      if (members.contains(member(Type.getInternalName(owner), property))) return true;
    return false;
  }

  /** Returns whether startup code assigns a field of this type. */
  boolean stores(Class<?> type) {
    return storedTypes.contains(Type.getDescriptor(type));
  }

  List<TypedRead> typedReads() {
    return typedReads;
  }

  boolean isApplication(String type) {
    String name = ClassUtils.getPackageName(type.replace('/', '.'));
    return !type.startsWith("[") && packages.stream().anyMatch(own -> name.equals(own) || name.startsWith(own + "."));
  }

  private void addEntryPoints(String bean, Deque<Call> queue) {
    if (!(factory.getMergedBeanDefinition(bean) instanceof RootBeanDefinition definition)) return;
    Method factoryMethod = definition.getResolvedFactoryMethod();
    if (factoryMethod != null) queue.add(callOf(factoryMethod));
    Object singleton = factory.getSingleton(bean);
    Class<?> type = singleton == null ? factory.getType(bean, false) : AopProxyUtils.ultimateTargetClass(singleton);
    if (type == null || type.isInterface()) return;
    for (type = ClassUtils.getUserClass(type); type != null && isApplication(type.getName()); type = type.getSuperclass()) {
      if (type.isHidden() || Proxy.isProxyClass(type)) continue;
      String owner = Type.getInternalName(type);
      Stream.concat(Stream.of(type.getSuperclass()), ClassUtils.getAllInterfacesForClassAsSet(type).stream())
          .forEach(parent -> implementations.computeIfAbsent(Type.getInternalName(parent), absent -> new HashSet<>()).add(owner));
      classes.computeIfAbsent(owner, this::parse).methods().forEach((signature, body) -> {
        boolean isInit = signature.startsWith(definition.getInitMethodName() + "(");
        if (isInit || body.isAnnotated || STARTUP_SIGNATURE.matcher(signature).matches()) queue.add(new Call(owner, signature));
      });
      for (Class<?> callback : ClassUtils.getAllInterfacesForClassAsSet(type))
        if (isStartupCallback(callback.getName()))
          for (Method method : callback.getMethods()) queue.add(new Call(owner, callOf(method).signature()));
    }
  }

  /** Spring calls such interfaces once, for example WebMvcConfigurer. */
  private static boolean isStartupCallback(String type) {
    return type.matches("org.springframework.*(Configurer|Customizer|Lifecycle|Runner|Aware|FactoryBean|Initializ\\w+)");
  }

  private static Call callOf(Method method) {
    return new Call(Type.getInternalName(method.getDeclaringClass()), method.getName() + Type.getMethodDescriptor(method));
  }

  private static String member(String owner, String property) {
    return owner + "#" + BeanUpdate.uniform(property);
  }

  private ClassFile parse(String owner) {
    Map<String, Body> methods = new HashMap<>();
    try (InputStream bytes = factory.getBeanClassLoader().getResourceAsStream(owner + ".class")) {
      ClassReader reader = new ClassReader(bytes);
      reader.accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String generics, String[] exceptions) {
          return methods.computeIfAbsent(name + descriptor, signature -> new Body());
        }
      }, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
      return new ClassFile(reader.getSuperName(), methods);
    } catch (IOException | IllegalArgumentException unreadable) {
      isIncomplete = true;
      return new ClassFile("java/lang/Object", methods);
    }
  }

  /** Collects the reads and calls of one method. */
  private static final class Body extends MethodVisitor {
    final Set<String> members = new HashSet<>();
    final List<Call> calls = new ArrayList<>();
    final Set<String> storedTypes = new HashSet<>();
    /** The lambda that the next call receives. */
    private List<Call> lambda = List.of();
    final List<TypedRead> typedReads = new ArrayList<>();
    /** The string constant on top of the stack, or null. */
    private String text;
    /** The last string constant and class constant that were loaded as a pair, or null. */
    private TypedRead operands;
    boolean catches;
    boolean isAnnotated;

    Body() {
      super(SpringAsmInfo.ASM_VERSION);
    }

    @Override
    public AnnotationVisitor visitAnnotation(String descriptor, boolean isVisible) {
      isAnnotated |= STARTUP_ANNOTATION.matcher(descriptor).matches();
      // Finds the event in @EventListener(ApplicationReadyEvent.class).
      return new AnnotationVisitor(api) {
        @Override
        public AnnotationVisitor visitArray(String name) {
          return this;
        }

        @Override
        public void visit(String name, Object value) {
          isAnnotated |= value instanceof Type event && STARTUP_SIGNATURE.matcher(event.getDescriptor()).matches();
        }
      };
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
      catches |= type != null && type.matches(".*/(Runtime|Conversion\\w*)?Exception");
    }

    @Override
    public void visitLdcInsn(Object value) {
      if (text != null && value instanceof Type type) operands = new TypedRead(text, type.getClassName());
      text = value instanceof String constant ? constant : null;
    }

    @Override
    public void visitVarInsn(int opcode, int index) {
      text = null;
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      // int.class compiles to Integer.TYPE.
      if (name.equals("TYPE") && owner.startsWith("java/lang/")) visitLdcInsn(Type.getObjectType(owner));
      text = null;
      if (opcode == Opcodes.GETFIELD) members.add(member(owner, name));
      if (opcode != Opcodes.PUTFIELD && opcode != Opcodes.PUTSTATIC) return;
      storedTypes.add(descriptor);
      lambda = List.of();
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
      if (operands != null && descriptor.startsWith("(Ljava/lang/String;Ljava/lang/Class;")) {
        if (owner.startsWith("org/springframework/core/env/")) typedReads.add(operands);
        operands = null;
      }
      text = null;
      if (descriptor.startsWith("()")) members.add(member(owner, name.replaceFirst("^(get|is)(?=[A-Z])", "")));
      calls.add(new Call(owner, name + descriptor));
      if (owner.matches("java/util/(Optional.*|stream/.*)")) calls.addAll(lambda);
      lambda = List.of();
    }

    /** Follows lambdas that usually run at once, as in builders and streams. Handlers and tasks run later. */
    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
      String type = Type.getReturnType(descriptor).getClassName();
      lambda = new ArrayList<>();
      for (Object argument : arguments)
        if (argument instanceof Handle target) lambda.add(new Call(target.getOwner(), target.getName() + target.getDesc()));
      if (isStartupCallback(type) || type.matches("java.util.function.*(Consumer|Function)")) calls.addAll(lambda);
    }
  }
}
