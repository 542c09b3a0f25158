using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Reads from the application's code which fields a property uses. Their names would only be a guess.</summary>
internal static class MethodBodies
{
    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes)
        .GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value);

    // A debug build passes the result of a block through a local, and a coverage tool adds calls with a constant.
    private static readonly OpCode[] Padding = [OpCodes.Nop, OpCodes.Stloc_0, OpCodes.Ldloc_0, OpCodes.Br_S, OpCodes.Br];

    public static bool IsAutomatic(MethodInfo? accessor) => accessor?.IsDefined(typeof(CompilerGeneratedAttribute)) == true;

    /// <summary>Returns the field that a getter returns, if it does nothing else.</summary>
    public static FieldInfo? FindReturnedField(MethodInfo? getter)
    {
        var body = Read(getter).FindAll(step => !Padding.Contains(step.Code));
        for (var i = body.Count - 1; i > 0; i--)
        {
            if (IsCounter(body[i].Operand))
            {
                i--;
                body.RemoveRange(i, 2);
            }
        }

        if (body is [var instance, var load, _] && instance.Code == OpCodes.Ldarg_0 && load.Code == OpCodes.Ldfld)
        {
            return load.Operand as FieldInfo;
        }

        return null;
    }

    /// <summary>Returns the instance fields that a method uses, also through other methods of its class.</summary>
    public static HashSet<FieldInfo> FindUsedFields(MethodInfo? method) => FindFields(method, _ => true);

    public static HashSet<FieldInfo> FindAssignedFields(MethodInfo? method) => FindFields(method, code => code == OpCodes.Stfld);

    /// <summary>Determines whether a field's initial value is new, because no constructor obtains one from elsewhere.</summary>
    public static bool IsCreatedByConstructors(FieldInfo field)
    {
        var owner = field.DeclaringType!;
        var constructors = owner.GetConstructors(TypeOrigin.Declared);
        var passed = constructors.SelectMany(each => each.GetParameters()).Select(parameter => parameter.ParameterType);
        var obtained = constructors.SelectMany(Read).Select(step => step.Operand switch
        {
            MethodInfo method => method.ReturnType,
            FieldInfo other when other.IsStatic || other.DeclaringType != owner => other.FieldType,
            _ => null,
        });
        return !passed.Concat(obtained).Any(field.FieldType.IsAssignableFrom);
    }

    private static bool IsCounter(MemberInfo? operand) =>
        operand is MethodInfo { IsStatic: true } method
        && method.ReturnType == typeof(void)
        && method.GetParameters() is [var only]
        && only.ParameterType == typeof(int);

    private static HashSet<FieldInfo> FindFields(MethodInfo? method, Func<OpCode, bool> counts)
    {
        HashSet<FieldInfo> fields = [];
        HashSet<MethodInfo> visited = [];
        var levels = method?.DeclaringType!.ListOwnLevels() ?? [];
        Visit(method);
        return fields;

        void Visit(MethodInfo? current)
        {
            if (current is null || !visited.Add(current))
            {
                return;
            }

            foreach (var (code, operand) in Read(current).Where(step => levels.Contains(step.Operand?.DeclaringType!)))
            {
                if (operand is FieldInfo { IsStatic: false } field && counts(code))
                {
                    fields.Add(field);
                }

                Visit(operand as MethodInfo);
            }
        }
    }

    private static List<Instruction> Read(MethodBase? method)
    {
        List<Instruction> body = [];
        var bytes = method?.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var offset = 0; offset < bytes.Length;)
        {
            var value = (short)bytes[offset];
            if (value == OpCodes.Prefix1.Value)
            {
                value = unchecked((short)((value << 8) | bytes[offset + 1]));
            }

            var code = Codes[value];
            offset += code.Size;
            body.Add(new(code, Resolve(method!, code, bytes.AsSpan(offset))));
            offset += MeasureOperand(code, bytes.AsSpan(offset));
        }

        return body;
    }

    private static MemberInfo? Resolve(MethodBase method, OpCode code, ReadOnlySpan<byte> operand)
    {
        if (code.OperandType is not (OperandType.InlineField or OperandType.InlineMethod))
        {
            return null;
        }

        var arguments = (method as MethodInfo)?.GetGenericArguments();
        var member = method.Module.ResolveMember(
            BitConverter.ToInt32(operand), method.DeclaringType!.GetGenericArguments(), arguments);

        // Only fields that were obtained in the same way are equal.
        if (member is FieldInfo { IsStatic: false } field)
        {
            return field.DeclaringType!.GetField(field.Name, TypeOrigin.Declared);
        }

        return member;
    }

    private static int MeasureOperand(OpCode code, ReadOnlySpan<byte> operand) => code.OperandType switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(operand)),
        _ => 4,
    };

    private readonly record struct Instruction(OpCode Code, MemberInfo? Operand);
}
