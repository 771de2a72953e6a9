import imaplib
scratch = os.path.dirname(other)
os.chown('.', 65534, 65534)
with open(scratch + '/conf', 'w') as conf:
    print(f'mail_location={form}:~/mail', 'ssl=no', 'log_path=/dev/stderr', f'base_dir={scratch}/run',
          'stats_writer_socket_path=', setting, sep='\n', file=conf)
def ok(reply):
    assert reply[0] == 'OK', reply
    return reply[1]
def login(home):
    session = imaplib.IMAP4_stream(f'USER=nobody HOME={home} setpriv --reuid 65534 --regid 65534'
                                   f' --clear-groups {imap} -c {scratch}/conf 2>>{scratch}/log')
    ok(session.select())
    return session
for _ in range(2):
    sessions = [login(os.getcwd()), login(other)]
    for session in sessions * 10:
        ok(session.append('INBOX', None, None, b'Subject: s\r\n\r\nbody\r\n'))
    for session in sessions: session.logout()
session = login(other)
print(len(ok(session.fetch('1:*', '(ENVELOPE)'))))
session.logout()
