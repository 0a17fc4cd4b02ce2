/*
 * sequence_label.h - how a stock pg_dump carries BIT_REVERSED_POSITIVE, which PostgreSQL lacks.
 *
 * pg_seclabels shows the option as a security label, so pg_dump writes a SECURITY LABEL statement.
 * The parser reads that as ALTER SEQUENCE. For other labels, see sql/sysviews/pg_labels.h.
 */
#ifndef MRD_SQL_SEQUENCE_LABEL_H
#define MRD_SQL_SEQUENCE_LABEL_H

#define SEQUENCE_LABEL_PROVIDER "meridian"
#define SEQUENCE_LABEL_REVERSED "bit_reversed_positive"

#endif
