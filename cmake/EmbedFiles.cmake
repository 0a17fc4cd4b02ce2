# cmake -DOUTPUT=FILE.c "-DFILES=a;b" -P EmbedFiles.cmake
# Writes the table of tools/meridiand/http/assets.h. A file is known by its name without directory.
set(arrays "")
set(entries "")
set(n 0)
foreach(path ${FILES})
  get_filename_component(name ${path} NAME)
  file(READ ${path} hex HEX)
  string(REGEX REPLACE "(................................)" "\\1\n" hex "${hex}")
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${hex}")
  string(APPEND arrays "static const uint8_t file${n}[] = {\n${bytes}};\n")
  string(APPEND entries "    {\"${name}\", {file${n}, sizeof file${n}}},\n")
  math(EXPR n "${n} + 1")
endforeach()
file(WRITE ${OUTPUT} "#include \"tools/meridiand/http/assets.h\"\n${arrays}"
  "const struct asset console_assets[] = {\n${entries}    {0}};\n")
