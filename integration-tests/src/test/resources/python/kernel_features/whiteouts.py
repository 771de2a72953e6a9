sh('touch a b')
print(whiteout(b'a', b'b', 1), whiteout(b'a', b'b', 2), whiteout(b'a', b'c'), whiteout(b'b', b'd'))
