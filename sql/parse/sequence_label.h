/*
 * sequence_label.h - how a stock pg_dump carries the sequence options that PostgreSQL lacks.
 *
 * pg_seclabels shows them as a security label, so pg_dump writes
 * SECURITY LABEL FOR meridian ON SEQUENCE s IS 'ordered'. The parser reads that as ALTER SEQUENCE.
 */
#ifndef MRD_SQL_SEQUENCE_LABEL_H
#define MRD_SQL_SEQUENCE_LABEL_H

#define SEQUENCE_LABEL_PROVIDER "meridian"
#define SEQUENCE_LABEL_ORDERED  "ordered"
#define SEQUENCE_LABEL_REVERSED "bit_reversed_positive"
#define SEQUENCE_LABEL_BOTH     SEQUENCE_LABEL_ORDERED "," SEQUENCE_LABEL_REVERSED

#endif
