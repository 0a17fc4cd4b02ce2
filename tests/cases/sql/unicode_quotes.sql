-- U&"..." and U&'...', with another escape character, too.
select U&"d\0061t\+000061", u&"a""\\" from (select 1 as data, 2 as "a""\") t;
select U&"d!0061t!+000061" UESCAPE '!' from (select 1 as data) t;
select U&'\!!!D83D!DE00' /* between */ uescape '!', U&'\D83D\DE00' as uescaped;
select U&"\0061\0061\0061\0061\0061\0061\0061\0061\0061\0061\0061\0061\0061\0062" from (select 1 as aaaaaaaaaaaaab) t;
select U&"\00";
select U&"";
select U&'a' uescape '+';
select U&'a' uescape 'ab';
select U&'a' uescape 1;
