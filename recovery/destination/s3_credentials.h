/*
 * s3_credentials.h - the credentials file of an S3 destination. Nothing else is searched for.
 *
 * The file has the format of one profile of AWS's "credentials" file: aws_access_key_id,
 * aws_secret_access_key and optionally aws_session_token. Thread: any.
 */
#ifndef MRD_RECOVERY_DESTINATION_S3_CREDENTIALS_H
#define MRD_RECOVERY_DESTINATION_S3_CREDENTIALS_H

#include <stdbool.h>

#include "base/status.h"

struct s3_credentials {
    char *access_key, *secret_key; /* heap */
    char *session_token;           /* heap; may be NULL */
};

/* F0000 if the file is unusable. */
enum status s3_credentials_load(const char *path, struct s3_credentials *out,
                                struct err *err) MRD_CHECKED;
/* Whether the file is usable, and holds other credentials than `used`. */
bool s3_credentials_replaced(const char *path, const struct s3_credentials *used);
/* Erases and frees the secrets. */
void s3_credentials_fini(struct s3_credentials *c);

#endif
