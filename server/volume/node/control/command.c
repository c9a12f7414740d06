#include "node/control/command.h"
#include "report/report_json.h"
#include "lib/line.h"
#include "state/mark.h"

#include <jansson.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#define OPTIONS 5 /* of a command, at most */

static const struct {
  const char *name;
  int command; /* -1: status, -2: reload, -3: subscribe */
  struct {
    const char *name;
    unsigned flag;
  } options[OPTIONS];
} commands[] = {
    {"status",
     -1,
     {{"changes", TL_ONLY_CHANGES},
      {"histograms", TL_HISTOGRAMS},
      {"history", TL_WITH_HISTORY},
      {"settings", TL_WITH_SETTINGS},
      {"read-arbiter", TL_READ_ARBITER}}},
    {"reload", -2, {{"force", TL_FORCE}}},
    {"subscribe", -3, {{NULL, 0}}},
    {"create", TL_CMD_CREATE, {{"alone", TL_ALONE}}},
    {"promote",
     TL_CMD_PROMOTE,
     {{"restored", TL_RESTORED},
      {"fenced", TL_FENCED},
      {"force", TL_FORCE},
      {"accept-loss", TL_ACCEPT_LOSS}}},
    {"demote", TL_CMD_DEMOTE, {{"disconnect", TL_DISCONNECT}}},
    {"degrade", TL_CMD_DEGRADE, {{"fenced", TL_FENCED}}},
    {"switchover",
     TL_CMD_SWITCHOVER,
     {{"disconnect", TL_DISCONNECT}, {"force", TL_FORCE}}},
    {"discard", TL_CMD_DISCARD, {{"disconnect", TL_DISCONNECT}}},
    {"forget-peer", TL_CMD_FORGET_PEER, {{NULL, 0}}},
    {"verify", TL_CMD_VERIFY, {{NULL, 0}}},
    {"seed", TL_CMD_SEED, {{NULL, 0}}},
    {"drain", TL_CMD_DRAIN, {{NULL, 0}}},
    {"undrain", TL_CMD_UNDRAIN, {{NULL, 0}}},
};

#define COMMANDS countof (commands)

/* Read the options of COMMANDS[I] from OBJECT. */
static int
read_options (const json_t *object, size_t i, unsigned *flags, char *error,
              size_t error_size)
{
  const char *key;
  json_t *value;

  json_object_foreach ((json_t *)object, key, value) {
    unsigned flag = 0;

    if (strcmp (key, "command") == 0)
      continue;
    for (size_t k = 0; k < OPTIONS; k++)
      if (commands[i].options[k].name &&
          strcmp (key, commands[i].options[k].name) == 0)
        flag = commands[i].options[k].flag;
    if (!flag) {
      snprintf (error, error_size, "%s has no option \"%.64s\"",
                commands[i].name, key);
      return -1;
    }
    if (!json_is_boolean (value)) {
      snprintf (error, error_size, "option \"%s\" is not true or false", key);
      return -1;
    }
    if (json_is_true (value))
      *flags |= flag;
  }
  return 0;
}

static int
read_report (const json_t *object, struct tl_command_line *command, char *error,
             size_t error_size)
{
  json_t *changes = json_object_get (object, "changes");
  json_t *report =
      json_is_array (changes) ? changes : json_object_get (object, "report");
  const char *bad = json_is_array (changes) ? NULL : tl_machine_check (report);

  if (!bad && json_object_size (object) != 2)
    bad = "report takes only \"report\", or only \"changes\"";
  if (bad) {
    snprintf (error, error_size, "%s", bad);
    return -1;
  }
  command->report = json_incref (report);
  return 0;
}

static int
read_silence (json_t *object, struct tl_silence *silence, char *error,
              size_t error_size)
{
  const json_t *dead = json_object_get (object, "dead");

  silence->dead = json_is_true (dead);
  if (json_object_size (object) == 3 && json_is_boolean (dead) &&
      tl_decimal_parse (json_object_get (object, "time"), &silence->time) ==
          0 &&
      silence->time != 0)
    return 0;
  snprintf (error, error_size, "silence takes \"dead\" and \"time\"");
  return -1;
}

/* Take the arguments that are no flags out of OBJECT. */
static int
read_mark (json_t *object, struct tl_command_line *command, char *error,
           size_t error_size)
{
  bool drains = command->command == TL_CMD_DRAIN;
  const json_t *pools = json_object_get (object, "pools");

  if (!drains && (command->command != TL_CMD_PROMOTE || !pools))
    return 0;
  if (tl_mark_pools_parse (pools, &command->mark) == -1) {
    snprintf (error, error_size,
              "\"pools\" is not a list of at most %d GUIDs as decimal strings",
              TL_MARK_POOLS);
    return -1;
  }
  json_object_del (object, "pools");
  if (!drains)
    return 0;
  if (tl_decimal_parse (json_object_get (object, "stamp"), &command->stamp) ==
      0)
    return json_object_del (object, "stamp");
  snprintf (error, error_size, "drain needs the \"stamp\" of the status");
  return -1;
}

static int
read_object (json_t *object, struct tl_command_line *command, char *error,
             size_t error_size)
{
  const json_t *value = json_object_get (object, "command");
  const char *name = json_string_value (value);

  if (!name) {
    snprintf (error, error_size, "the request has no \"command\"");
    return -1;
  }
  *command = (struct tl_command_line){.report = NULL};
  if (strcmp (name, "report") == 0)
    return read_report (object, command, error, error_size);
  if (strcmp (name, "silence") == 0)
    return read_silence (object, &command->silence, error, error_size);
  for (size_t i = 0; i < COMMANDS; i++)
    if (strcmp (name, commands[i].name) == 0) {
      command->status = commands[i].command == -1;
      command->reload = commands[i].command == -2;
      command->subscribe = commands[i].command == -3;
      command->command = commands[i].command < 0
                             ? TL_CMD_CREATE
                             : (enum tl_command)commands[i].command;
      if (read_mark (object, command, error, error_size) == -1)
        return -1;
      return read_options (object, i, &command->flags, error, error_size);
    }
  snprintf (error, error_size, "unknown command \"%.64s\"", name);
  return -1;
}

int
tl_command_parse (const char *line, size_t length,
                  struct tl_command_line *command, char *error,
                  size_t error_size)
{
  json_error_t why;
  json_t *object = json_loadb (line, length, JSON_REJECT_DUPLICATES, &why);
  int r = -1;

  if (!object)
    snprintf (error, error_size, "the request is not JSON: %s", why.text);
  else if (!json_is_object (object))
    snprintf (error, error_size, "the request is not a JSON object");
  else
    r = read_object (object, command, error, error_size);
  json_decref (object);
  if (r == -1)
    tl_one_line (error);
  return r;
}
