#include "placement/backup/folder.h"

#include <stdio.h>
#include <time.h>

#include "base/clock.h"

const char *backup_time_text(tstamp ts, char out[static BACKUP_TIME_TEXT])
{
    int ns = (int)(ts % NS_PER_S);
    time_t seconds = ts / NS_PER_S - (ns < 0);
    struct tm utc;
    size_t len = strftime(out, BACKUP_TIME_TEXT, "%Y-%m-%d %H:%M:%S", gmtime_r(&seconds, &utc));

    ns += ns < 0 ? NS_PER_S : 0;
    if (ns % NS_PER_US == 0)
        (void)snprintf(out + len, BACKUP_TIME_TEXT - len, ".%06d+00", ns / NS_PER_US);
    else
        (void)snprintf(out + len, BACKUP_TIME_TEXT - len, ".%09d+00", ns);
    return out;
}
