#include "tools/meridian/incident/html.h"

#include <stdarg.h>

#include "base/check.h"
#include "base/text.h"

static const char style[] =
    ":root{color-scheme:light dark;--page:#f5f7fa;--card:#fff;--line:#e3e8ef;--text:#1b2437;"
    "--muted:#616e85;--warn:#a85a00;--error:#cf2434}\n"
    "@media(prefers-color-scheme:dark){:root{--page:#0c111d;--card:#151c2c;--line:#263047;"
    "--text:#e6ebf5;--muted:#93a0b8;--warn:#f7b547;--error:#ff7481}}\n"
    "body{max-width:1180px;margin:0 auto;padding:24px;background:var(--page);color:var(--text);"
    "font:14px/1.45 system-ui,sans-serif}\n"
    "h1{margin:0;font-size:22px}h2{margin:0 0 8px;font-size:16px}h3{margin:0;font-size:14px}\n"
    "h4{margin:20px 0 0}p{margin:4px 0}small,th,.muted{color:var(--muted)}\n"
    "section{margin-top:16px;padding:16px 18px;overflow-x:auto;border:1px solid var(--line);"
    "border-radius:12px;background:var(--card)}\n"
    "article{margin-top:12px;padding-left:14px;border-left:3px solid var(--line)}\n"
    "article:first-of-type{border-color:var(--error)}article:first-of-type h3{font-size:19px}\n"
    "code{font:12.5px/1.5 ui-monospace,monospace;overflow-wrap:anywhere}\n"
    "table{width:100%;margin-top:8px;border-collapse:collapse;font-variant-numeric:tabular-nums}\n"
    "th,td{padding:5px 14px 5px 0;border-top:1px solid var(--line);text-align:left;"
    "vertical-align:baseline;white-space:nowrap}th{font-size:12px}\n"
    ".wide{width:100%;min-width:200px;white-space:normal}.n{text-align:right}\n"
    ".warn,.warning{color:var(--warn)}.error,.critical{color:var(--error)}\n"
    ".charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(300px,1fr));gap:16px}\n"
    "svg{width:100%;font-size:10px}svg text{fill:var(--muted)}svg line{stroke:var(--line)}\n"
    "svg .cause{stroke:var(--error);stroke-dasharray:3 3}\n"
    "svg path{fill:none;stroke-width:1.6;stroke-linecap:round;stroke-linejoin:round}\n";

static void put_escaped(struct buf *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (strchr("<>&\"'", *text) != NULL)
            buf_printf(out, "&#%d;", *text);
        else
            buf_put_u8(out, (uint8_t)*text < ' ' ? ' ' : (uint8_t)*text);
    }
}

void html_put(struct buf *out, const char *markup, ...)
{
    const char *mark;
    va_list ap;

    va_start(ap, markup);
    for (; (mark = strchr(markup, '%')) != NULL; markup = mark + 2) {
        ASSERT(mark[1] == 's');
        buf_put(out, markup, (size_t)(mark - markup));
        put_escaped(out, va_arg(ap, const char *));
    }
    va_end(ap);
    buf_put_str(out, markup);
}

void html_begin(struct buf *out, const char *title)
{
    html_put(out,
             "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
             "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
             "<meta http-equiv=\"Content-Security-Policy\" "
             "content=\"default-src 'none'; style-src 'unsafe-inline'\">\n<title>%s</title>\n",
             title);
    buf_printf(out, "<style>\n%s</style>\n</head>\n<body>\n", style);
}
