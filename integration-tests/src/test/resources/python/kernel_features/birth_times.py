os.mknod('a')
born, changed = sh('stat -c "%.9W %.9Z" a').split()
sh('echo text >a; touch -d 2001-01-01 a; chown 5:6 a; mkdir d; mknod n b 259 70000')
assert whiteout(b'a', b'b') == 'ok'
assert sh('stat -c %.9W b') == born
fields = 'stat --cached=never -c "%i %f %h %u %g %s %b %o %t %T %.9X %.9Y %.9Z'
assert sh(fields + '" *') == sh(fields + '/%W" * | cut -d/ -f1')
print(born == changed)
