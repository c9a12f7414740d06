/* The values of the parameters that the node only passes on to the takeover. */
#ifndef TWINLOG_CORE_MODES_H
#define TWINLOG_CORE_MODES_H

/* takeover= */
enum tl_fence { TL_FENCE_OFF, TL_FENCE_RESERVATION, TL_FENCE_COMMAND };

/* write-through= */
enum tl_write_through_mode {
  TL_WRITE_THROUGH_ALWAYS, /* whenever the volume has one copy */
  TL_WRITE_THROUGH_OFF,    /* only on request */
};

/* detection= */
enum tl_detection { TL_BY_CARRIER, TL_BY_SILENCE, TL_BY_DEADLINE };

static inline const char *
tl_fence_word (enum tl_fence fence)
{
  static const char *const words[] = {[TL_FENCE_OFF] = "off",
                                      [TL_FENCE_RESERVATION] = "reservation",
                                      [TL_FENCE_COMMAND] = "command"};

  return words[fence];
}

static inline const char *
tl_write_through_word (enum tl_write_through_mode mode)
{
  return mode == TL_WRITE_THROUGH_OFF ? "off" : "always";
}

static inline const char *
tl_detection_word (enum tl_detection detection)
{
  return (const char *[]){"carrier", "silence", "deadline"}[detection];
}

#endif
