/*
 * mysql_config.h - the client's settings in an option file of MySQL or MariaDB.
 *
 * MariaDB's library can read such a file itself, but it stops at a line that it does not understand
 * and skips MySQL's spellings, both silently. Either would turn TLS off. Thread: plain values.
 */
#ifndef MRD_TOOLS_IMPORT_MYSQL_CONFIG_H
#define MRD_TOOLS_IMPORT_MYSQL_CONFIG_H

#include "base/arena.h"
#include "base/status.h"

/* From the weakest to the strongest. */
enum mysql_tls { TLS_OFF, TLS_PREFERRED, TLS_REQUIRED, TLS_VERIFIED };

/* The options that go to the library as strings. */
enum mysql_setting {
    SETTING_SSL_CA,
    SETTING_SSL_CAPATH,
    SETTING_SSL_CERT,
    SETTING_SSL_KEY,
    SETTING_SSL_CIPHER,
    SETTING_SSL_CRL,
    SETTING_SSL_CRLPATH,
    SETTING_TLS_PEER_FP,
    SETTING_TLS_PEER_FP_LIST,
    SETTING_TLS_PASSPHRASE,
    SETTING_TLS_VERSION,
    SETTING_BIND,
    SETTING_DEFAULT_AUTH,
    SETTING_PLUGIN_DIR,
    SETTING_SERVER_PUBLIC_KEY,
    SETTING_COUNT
};

struct mysql_config {
    const char *user, *password, *socket; /* NULL if absent */
    const char *settings[SETTING_COUNT];  /* likewise */
    unsigned port;                        /* 0 if absent */
    bool tcp, compress;
    enum mysql_tls tls;
};

/* Reads the file and those that it includes. Fails if a request for TLS could be lost. */
enum status mysql_config_read(struct mysql_config *out, const char *path, struct arena *mem,
                              struct err *err) MRD_CHECKED;

#endif
