/*
 * s3_xml.h - reads the two XML documents that S3 sends: an error and a page of a listing.
 *
 * Their elements have no attributes and never nest within themselves, so finding tags suffices.
 * Pure functions.
 */
#ifndef MRD_RECOVERY_DESTINATION_S3_XML_H
#define MRD_RECOVERY_DESTINATION_S3_XML_H

#include "recovery/destination/destination_int.h"

/* Finds the next element with this tag, returns its contents and advances *io_rest past it. */
bool s3_xml_next(struct bytes *io_rest, const char *tag, struct bytes *out);

/* Adds the objects and folders of a ListObjectsV2 page, without `prefix`, and appends the token of
 * the next page, if there is one. Returns false for a malformed or incomplete document. */
bool s3_xml_read_page(struct bytes page, struct bytes prefix, struct destination_found *found,
                      struct buf *out_token);

#endif
