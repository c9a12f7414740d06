/* Processes as coroutines.  Each begins with setcontext, and then switches with
 * _longjmp, which makes no system call.
 */
#include "machines.h"

#include <sanitizer/asan_interface.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/mman.h>
#include <ucontext.h>

#define STACK ((size_t)512 << 10)
#define GUARD ((size_t)64 << 10)

#pragma weak __sanitizer_start_switch_fiber
#pragma weak __sanitizer_finish_switch_fiber

struct system systems[NODES];
struct self self;

static struct context {
  jmp_buf registers;
  const void *stack;
  size_t size;
  bool begun;
} contexts[NODES][PROCESSES], scheduler;

void
processes_reset (struct sim *sim)
{
  heap_reset ();
  memset (systems, 0, sizeof systems);
  self = (struct self){.sim = sim};
}

static unsigned
slot_of (const struct process *process)
{
  return (unsigned)(process - systems[process->machine->index].processes);
}

static struct context *
context_of (const struct process *process)
{
  return &contexts[process->machine->index][slot_of (process)];
}

/* ---- Switching ---- */

static void begin (void);

static void
enter (const struct context *context)
{
  static ucontext_t first;

  getcontext (&first);
  first.uc_stack =
      (stack_t){.ss_sp = (void *)context->stack, .ss_size = context->size};
  makecontext (&first, begin, 0);
  setcontext (&first);
}

static void
pass (struct context *from, struct context *to)
{
  static void *fake_stack;

  from->begun = true;
  if (_setjmp (from->registers) == 0) {
    if (__sanitizer_start_switch_fiber)
      __sanitizer_start_switch_fiber (&fake_stack, to->stack, to->size);
    if (to->begun)
      _longjmp (to->registers, 1);
    enter (to);
  }
  if (__sanitizer_finish_switch_fiber)
    __sanitizer_finish_switch_fiber (NULL, NULL, NULL);
}

static void
begin (void)
{
  if (__sanitizer_finish_switch_fiber)
    __sanitizer_finish_switch_fiber (NULL, &scheduler.stack, &scheduler.size);
  self.process->status = self.process->main (self.process->argument);
  process_kill (self.process);
  process_sleep (0);
}

void
process_resume (struct process *process)
{
  self = (struct self){self.sim, process, process->machine,
                       &systems[process->machine->index]};
  process->wakes_early = false;
  pass (&scheduler, context_of (process));
  self.process = NULL;
}

static void
resume_after (struct process *process, uint64_t time)
{
  process->serial = ++self.sim->machines.serial;
  machine_at (self.sim, process->machine, time, H_WAKE, slot_of (process),
              process->serial);
}

/* A process that was killed meanwhile never returns from here. */
void
process_sleep (uint64_t time)
{
  kills_aim (self.sim, self.process);
  if (self.process->runs)
    resume_after (self.process, time);
  pass (context_of (self.process), &scheduler);
}

void
process_doze (uint64_t time)
{
  self.process->wakes_early = true;
  process_sleep (time);
}

void
process_wake (struct process *process)
{
  if (process->runs && process->wakes_early)
    resume_after (process, 0);
  process->wakes_early = false;
  process->has_event = true;
}

/* ---- Life and death ---- */

struct process *
process_start (struct machine *machine, enum process_kind kind,
               int (*main) (void *), void *argument)
{
  struct process *all = systems[machine->index].processes, *process = all;
  struct context *context;

  while (process->id || process == self.process)
    if (++process == all + PROCESSES)
      return NULL;
  *process = (struct process){.id = (int)++self.sim->machines.serial,
                              .kind = kind,
                              .machine = machine,
                              .main = main,
                              .argument = argument,
                              .runs = true,
                              .status = 128 + SIGKILL};
  context = context_of (process);
  if (!context->stack) {
    char *memory = mmap (NULL, GUARD + STACK, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    assert (memory != MAP_FAILED);
    mprotect (memory, GUARD, PROT_NONE);
    *context = (struct context){.stack = memory + GUARD, .size = STACK};
  }
  ASAN_UNPOISON_MEMORY_REGION (context->stack, STACK);
  context->begun = false;
  resume_after (process, 0);
  return process;
}

void
process_hold (struct process *process, int lock)
{
  if (!process || lock == -1)
    return;
  process->locks |= 1u << lock;
  systems[process->machine->index].holders[lock]++;
}

static void
end (struct process *process)
{
  process->runs = false;
  process->serial = 0;
  for (unsigned lock = 0; lock < LOCKS; lock++)
    systems[process->machine->index].holders[lock] -=
        process->locks >> lock & 1;
  requests_end (process);
  for (unsigned i = 0; i < NODES * PROCESSES; i++) {
    struct process *other = &systems[i / PROCESSES].processes[i % PROCESSES];

    if (other->id && other->id == process->waiter)
      process_wake (other);
    if (other->waiter != process->id)
      continue;
    other->waiter = 0;
    if (!other->runs)
      other->id = 0;
  }
  if (!process->waiter)
    process->id = 0;
}

/* The jobs end with the watcher.  What --fenced asserts holds until now. */
void
process_kill (struct process *process)
{
  struct system *system;

  if (!process || !process->runs)
    return;
  system = &systems[process->machine->index];
  if (process->options.fenced)
    machine_repair (self.sim, machine_peer (self.sim, process->machine));
  end (process);
  if (process != system->watcher)
    return;
  system->watcher = NULL;
  system->restart_at = 0;
  for (unsigned i = 0; i < PROCESSES; i++)
    if (system->processes[i].runs && system->processes[i].kind == P_JOB)
      end (&system->processes[i]);
}

int
process_await (struct process *child, int64_t limit)
{
  uint64_t until = self.sim->now + (limit ? (uint64_t)limit * MS : 100 * HOUR);

  if (!child)
    return RUN_MISSING;
  child->waiter = self.process->id;
  while (child->runs && self.sim->now < until)
    process_doze (until - self.sim->now);
  child->waiter = 0;
  if (child->runs)
    return RUN_HUNG;
  child->id = 0;
  return child->status;
}

/* ---- Time and faults ---- */

bool
process_fails (unsigned percent)
{
  return in_storm (self.sim) && rng_percent (&self.sim->rng, percent);
}

void
process_work (uint64_t most)
{
  process_sleep (
      rng_below (&self.sim->rng, process_fails (2) ? 40 * most : most));
}

void
process_yield (void)
{
  if (process_fails (1))
    process_work (SECOND / 2);
}

void
process_act (bool telling)
{
  uint64_t delay;

  if (self.process->options.dry_run)
    sim_violate (self.sim, "a dry run on %s changes something",
                 self.machine->name);
  delay = storm_aim (self.sim, self.machine, telling);
  process_sleep (delay + row_aim (self.sim, self.process) + 1);
}
