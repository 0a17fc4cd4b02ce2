#include "sql/types/text_rules.h"

_Thread_local enum text_rules thread_text_rules = TEXT_RULES_LATEST;
